# Runs what is too slow for every change: sanitizers, fuzzers, mutation testing, short benchmarks and the tests marked `long`.
name: Weekly

"on":
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suites:
    uses: ./.github/workflows/suites.yml
    with:
      tier: --long

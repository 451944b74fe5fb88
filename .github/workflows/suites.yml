# Runs every suite of a tier in parallel jobs. The jobs come from tools/testing/suites.py, and none has a deadline.
name: Suites

"on":
  workflow_call:
    inputs:
      tier:
        description: An option of tools/test, `--full` or `--long`
        type: string
        required: true

permissions:
  contents: read

jobs:
  # Fills the compiler cache, from which the other jobs get the binary in about a minute.
  build:
    runs-on: ubuntu-24.04
    container: gcc:16
    timeout-minutes: 60
    outputs:
      jobs: ${{ steps.plan.outputs.jobs }}
    steps:
      - name: Install what the checkout needs
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git make zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: build
      - run: make build
      - id: plan
        env:
          TIER: ${{ inputs.tier }}
        run: |
          jobs=$(tools/test "$TIER" --jobs)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"

  test:
    name: ${{ matrix.name }}
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.build.outputs.jobs) }}
    runs-on: ubuntu-24.04
    container:
      image: gcc:16
      options: --init --privileged  # The fault tests create namespaces and mounts.
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
    timeout-minutes: 300
    steps:
      - name: Make room on the disk
        if: inputs.tier == '--long' && runner.environment == 'github-hosted'
        run: rm -rf /unused/*/*
      - name: Install what the checkout needs
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git make zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # Upgrade tests use earlier releases.
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: ${{ matrix.compiles && matrix.name || '' }}
      - run: tools/setup all
      - uses: actions/cache@v4
        if: matrix.kubernetes
        with:
          path: ~/.cache/gantry/e2e
          key: kubernetes-${{ matrix.name == 'istio' }}-${{ matrix.name == 'bench' }}-${{ hashFiles('tests/autoscaling/peers/e2e/cluster/**') }}
      - name: Build Kubernetes and KEDA
        if: matrix.kubernetes
        run: |
          tests/autoscaling/peers/e2e/cluster/setup
          echo GANTRY_E2E_BUILD=1 >>"$GITHUB_ENV"
      - name: Build Istio
        if: matrix.name == 'istio' || matrix.name == 'bench'
        run: tests/autoscaling/peers/e2e/cluster/setup istio
      - name: Build the programs of a real node
        if: matrix.name == 'bench'
        run: tests/autoscaling/peers/e2e/cluster/setup node
      - name: Fetch the examples of Apache's clients
        if: matrix.name == 'long-grpc'
        uses: actions/checkout@v4
        with:
          repository: apache/rocketmq-clients
          ref: da8271b572b41b627bcbbdfb5b3310c0c5e4736b
          sparse-checkout: python/example
          path: build/rocketmq-clients
          persist-credentials: false
      - name: Test
        env:
          ROCKETMQ_CLIENTS: build/rocketmq-clients
          SUITES: ${{ matrix.suites }}
        run: tools/test --only "$SUITES"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports-${{ matrix.name }}
          path: build/test-reports

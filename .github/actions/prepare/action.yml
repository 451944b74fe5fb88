name: Prepare
description: Restores the compiler cache, and installs the toolchain. It needs a checkout.

inputs:
  cache:
    description: The name under which this job saves its compiler cache. If it is empty, the job only reads that of `build`.
    default: ""

runs:
  using: composite
  steps:
    - name: Configure the compiler cache
      shell: bash
      run: |
        echo "CCACHE_DIR=$HOME/ccache" >>"$GITHUB_ENV"
        echo "CCACHE_MAXSIZE=700M" >>"$GITHUB_ENV"
    - uses: actions/cache@v4
      if: inputs.cache != ''
      with:
        path: ~/ccache
        key: ccache-${{ runner.arch }}-${{ inputs.cache }}-${{ github.sha }}
        restore-keys: |
          ccache-${{ runner.arch }}-${{ inputs.cache }}-
          ccache-${{ runner.arch }}-build-
    - uses: actions/cache/restore@v4
      if: inputs.cache == ''
      with:
        path: ~/ccache
        key: ccache-${{ runner.arch }}-build-${{ github.sha }}
        restore-keys: ccache-${{ runner.arch }}-build-
    - uses: ./.github/actions/toolchain

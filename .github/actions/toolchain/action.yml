name: Toolchain
description: Installs the tools of which Debian's versions are too old, and micromamba. GCC comes with the job's image.

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v5
      with:
        go-version: "1.27"
        cache: false
    - uses: dtolnay/rust-toolchain@master
      with:
        toolchain: "1.100"
        components: rustfmt
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: Install CMake, Node.js, Python, the JDK and Maven
      shell: bash
      run: |
        tools=$RUNNER_TEMP/tools
        micromamba create --yes --prefix "$tools" --channel conda-forge \
          cmake=4.4 nodejs=26 python=3.15 pyyaml openjdk=25 maven
        # Only the programs go on the PATH, so that CMake takes no libraries from that prefix.
        mkdir "$tools-bin"
        ln -s "$tools"/bin/{cmake,cpack,ctest,node,npm,npx,python3,mvn} "$tools"/lib/jvm/bin/* "$tools-bin"
        echo "$tools-bin" >>"$GITHUB_PATH"
        echo "JAVA_HOME=$tools/lib/jvm" >>"$GITHUB_ENV"

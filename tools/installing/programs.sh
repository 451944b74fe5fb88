# shellcheck shell=bash
# Tells which programs this machine has, wherever they came from. The scripts that install or build source this file.

# is_at_least VERSION MINIMUM. An empty version is below every minimum.
is_at_least() { [ -n "$1" ] && printf '%s\n' "$2" "$1" | sort --check=quiet --version-sort; }

# prints_at_least MINIMUM COMMAND...
prints_at_least() {
  local output
  output=$("${@:2}" 2>/dev/null) && [[ $output =~ [0-9]+(\.[0-9]+)* ]] && is_at_least "${BASH_REMATCH[0]}" "$1"
}

has_gcc() { prints_at_least 16 g++ -dumpfullversion; }
has_cmake() { prints_at_least 4.4 cmake --version; }
has_node() { command -v npm >/dev/null && prints_at_least 26 node --version; }
has_jdk() { prints_at_least 25 javac -version; }
has_maven() { prints_at_least 3.9 mvn --batch-mode --version; }
has_rust() { prints_at_least 1.96 cargo --version && rustc --version >/dev/null 2>&1; }
has_python() { prints_at_least 3.15 python3 --version; }
has_python_module() { python3 -c "import $1" >/dev/null 2>&1; }

# Like has_rust, but it may add to the PATH. Ubuntu installs newer versions of Rust in folders of their own.
find_rust() {
  local folder
  has_rust && return
  for folder in "${RUST_FOLDERS:-/usr/lib}"/rust-*/bin; do
    if PATH=$folder:$PATH has_rust; then
      PATH=$folder:$PATH
      return
    fi
  done
  return 1
}

# Prints nothing if there is none.
conda_manager() { command -v micromamba || command -v mamba || command -v conda || echo "${MAMBA_EXE:-${CONDA_EXE:-}}"; }

# The folder of the portable toolchain.
conda_prefix() { echo "${GANTRY_CONDA_PREFIX:-${XDG_CACHE_HOME:-$HOME/.cache}/gantry/conda}"; }

may_become_root() { [ "$(id -u)" = 0 ] || command -v sudo >/dev/null; }

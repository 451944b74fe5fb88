# shellcheck shell=bash
# Builds Maven projects into the user's cache directory. Sourced by the `kafka` and `word-count` scripts.

# JVM options that favor a quick start over peak speed.
quick_jvm="-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData"

die() {
  echo "${0##*/}: $*" >&2
  exit 1
}

require_build_tools() {
  local major
  command -v javac >/dev/null || die "JDK 25 or newer is required: run tools/setup kafka"
  command -v mvn >/dev/null || die "Maven is required: run tools/setup kafka"
  major=$(javac -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')
  [ "${major:-0}" -ge 25 ] || die "JDK 25 or newer is required, but javac is version ${major:-unknown}"
}

# cached_build NAME PROJECT_DIR MAVEN_ARGUMENTS...
# Prints the directory that holds the project's build output, and builds it first if the sources have changed.
cached_build() (
  name=$1 project=$2
  shift 2
  key=$(cd "$project" && find . -name target -prune -o -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum |
    sha256sum | cut -c1-16)
  root=${XDG_CACHE_HOME:-$HOME/.cache}/gantry/peers
  output=$root/$name-$key
  if [ ! -d "$output" ]; then
    require_build_tools
    mkdir -p "$root" || die "cannot create $root: set XDG_CACHE_HOME to a writable directory"
    # Maven's local repository is not safe for concurrent downloads.
    exec 9>"$root/maven.lock"
    flock 9
  fi
  if [ ! -d "$output" ]; then
    echo "preparing $name with Maven (first use only)" >&2
    work=$(mktemp -d "$root/.build.XXXXXX") || exit
    trap 'rm -rf "$work"' EXIT
    cp -r "$project/." "$work" && rm -rf "$work/target" || exit
    MAVEN_OPTS="$quick_jvm ${MAVEN_OPTS:-}" mvn -q -B -f "$work/pom.xml" "$@" >&2 || die "Maven could not prepare $name"
    mv -T "$work/target" "$output" || exit
  fi
  echo "$output"
)

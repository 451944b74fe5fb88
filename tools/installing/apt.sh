# shellcheck shell=bash
# Chooses packages by what apt offers. tools/setup sources this file after programs.sh.
#
# A requirement is NAME[|NAME...][>=VERSION]. A name that ends with * stands for all packages that begin like it.

declare -A installed=() offered=() # The version of each package, without its epoch.

names_in() {
  local alternatives name
  IFS='|' read -ra alternatives <<<"${1%>=*}"
  for name in "${alternatives[@]}"; do
    if [[ $name = *'*' ]]; then
      apt-cache pkgnames "${name%'*'}" 2>/dev/null | grep -E '[0-9]$' | sort --reverse --version-sort || true
    else
      echo "$name"
    fi
  done
}

# shellcheck disable=SC2034 # first_in reads the array by its name.
read_installed() {
  local status name version
  while read -r status name version; do
    [[ $status != ?i ]] || installed[$name]=${version#*:}
  done < <(dpkg-query -W -f '${db:Status-Abbrev} ${Package} ${Version}\n' 2>/dev/null)
}

# read_offered REQUIREMENT...
read_offered() {
  local names requirement name key version
  mapfile -t names < <(for requirement; do names_in "$requirement"; done)
  while read -r key version; do
    if [ -z "$version" ]; then
      name=${key%:}
    elif [ "$key" = Candidate: ] && [ "$version" != '(none)' ]; then
      offered[$name]=${version#*:}
    fi
  done < <(LC_ALL=C apt-cache policy "${names[@]}" 2>/dev/null)
}

# first_in installed|offered REQUIREMENT prints the first package that meets the requirement, or fails.
first_in() {
  local -n versions=$1
  local name
  for name in $(names_in "$2"); do
    [ -n "${versions[$name]:-}" ] || continue
    if [[ $2 != *'>='* ]] || is_at_least "${versions[$name]}" "${2#*>=}"; then
      echo "$name"
      return
    fi
  done
  return 1
}

# Prints why apt cannot meet a requirement.
shortfall() {
  local name
  for name in $(names_in "$1"); do
    if [ -n "${offered[$name]:-}" ]; then
      echo "$name ${offered[$name]} is too old: Gantry needs ${1#*>=} or newer"
      return
    fi
  done
  echo "${1%%[|>]*} is not offered"
}

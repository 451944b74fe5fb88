#compdef gantry
# Loads the completions from the binary on first use, then completes the current word with them.
source <(gantry completion zsh)
eval "${_comps[gantry]}"

#!/bin/bash
# The image's HEALTHCHECK: 0 when this node can serve (its GET /health answers 200), else 1. Prints the answer, which says
# why. The flags behind the image's name say where it listens, and whether it speaks TLS, as the environment does.
mapfile -d '' -t words </proc/1/cmdline
while [ "${#words[@]}" -gt 0 ] && [ "${words[0]##*/}" != batond ]; do # an init of the container's may stand in front
    words=("${words[@]:1}")
done

# `batond service` turns its files into variables, and then replaces itself with the node. Only an init still shows the word.
[ "${words[1]:-}" != service ] || exec batond service health "${words[@]:2}"
if [ -r /proc/1/environ ]; then
    while IFS= read -r -d '' variable; do
        [[ $variable != BATON_* ]] || export "${variable?}"
    done </proc/1/environ
fi
exec batond health "${words[@]:1}"

#!/bin/sh
# Makes a stand-in for the image mambaorg/micromamba from the image debian:trixie-slim and this machine's micromamba.
#
#   micromamba.sh COMMAND...    COMMAND: one that builds an image, such as `docker build`
#   micromamba.sh --name        only prints the image's name, as deploy/Dockerfile has it
#
# Like the real image, it has CA certificates, runs its commands with bash, and has an ordinary user.
# The certificates are this machine's, which may reach conda-forge through a proxy. They must stay out of debian:trixie-slim,
# because deploy/release.sh ships an image that begins with it.
set -eu
name=$(sed -n 's/^FROM .* \(.*\) AS build$/\1/p' "$(dirname "$0")/../../../deploy/Dockerfile")
[ "$1" != --name ] || exec echo "$name"

context=$(mktemp -d)
trap 'rm -r "$context"' EXIT
umask 022
install -D "$(command -v micromamba)" "$context/root/usr/bin/micromamba"
# Installing the package ca-certificates rebuilds the file, and adds those in the folder.
cp -RL --parents /etc/ssl/certs/ca-certificates.crt /usr/local/share/ca-certificates "$context/root"
cat >"$context/Dockerfile" <<END
FROM docker.io/library/debian:trixie-slim
COPY root /
RUN useradd --create-home mambauser && install -d -m 777 /opt/conda
ENV LANG=C.UTF-8 LC_ALL=C.UTF-8 MAMBA_ROOT_PREFIX=/opt/conda
USER mambauser
WORKDIR /tmp
SHELL ["/bin/bash", "-o", "pipefail", "-c"]
END
"$@" --tag "$name" "$context"

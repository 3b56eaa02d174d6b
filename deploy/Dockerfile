# batond on Debian 13, with its libraries from the distribution. From the root of a checkout:
#
#   docker build -f deploy/Dockerfile -t localhost/baton .
#
# One durable node for trying it out; deploy/compose.yaml runs three:
#
#   docker run -d --name baton -p 127.0.0.1:7420:7420 -v baton:/var/lib/baton -e BATON_INSECURE=1 localhost/baton --node n1
#
# batond's flags are given as variables (BATON_*) or behind the image's name. It runs as user 7420, and needs neither a
# capability nor anything to write to but /var/lib/baton.
#
# The image's `baton` is linked statically, so that it can be copied into any other:
#
#   COPY --from=localhost/baton /usr/local/bin/baton /usr/local/bin/baton
#
# `--platform linux/arm64` or `linux/amd64` cross-compiles. Only the stage `runtime` then needs an emulator; deploy/release.sh
# replaces it with --build-context.

# For builders without BUILDPLATFORM. Docker's legacy builder needs this value; Buildah 1.28 would refuse it, but doesn't see it.
ARG NATIVE=linux

# Debian with micromamba, for deploy/toolchain.sh. It must be the runtime's release of Debian, because batond is linked to its libraries.
FROM --platform=${BUILDPLATFORM:-$NATIVE} docker.io/mambaorg/micromamba:2.9.0-debian13-slim AS build
USER root
# For deploy/target.sh.
ARG BUILDARCH
ARG TARGETARCH
WORKDIR /src
COPY deploy/deps.sh deploy/target.sh deploy/
RUN deploy/deps.sh
COPY deploy/toolchain.sh deploy/toolchain.sh
RUN deploy/toolchain.sh
# deploy/release.sh has built the static baton already, and mounts its folder at /prebuilt.
COPY deploy/static.sh deploy/static.sh
RUN [ -d /prebuilt ] || deploy/static.sh --libraries
COPY . .
RUN . deploy/target.sh && static=/prebuilt \
    && if [ ! -d $static ]; then deploy/static.sh && static=build/static$cross; fi \
    && install -m 755 $static/baton / && install -m 644 $static/NOTICES /
RUN . deploy/target.sh && PATH=$(deploy/toolchain.sh) \
    && cmake -B build/plain -DCMAKE_BUILD_TYPE=Release $cmake_cross \
    && cmake --build build/plain -j "$(nproc)" --target batond \
    && cmake --install build/plain --strip --component batond
# COPY would keep the checkout's file modes, which depend on the user's umask. Docker's legacy builder has no COPY --chmod.
RUN install -m 755 deploy/healthcheck.sh / && install -m 644 LICENSE docs/reference/licenses.md /

FROM debian:trixie-slim AS runtime
# The libraries that batond is linked to, by their names in Debian 13; the public CAs; and the time zones.
ARG PACKAGES="libaio1t64 libcurl3t64-gnutls libgnutls30t64 libjansson4 libmicrohttpd12t64 libprotobuf-c1 libraft0 libuv1t64 \
    libxxhash0 ca-certificates tzdata"
# The user has a number for whoever must prove that it isn't root. Logs and caches would only make the image larger.
# `batond setup` gives each secret to one of the three groups. Their numbers end up on the host's files, so they must never change.
# /var/lib/baton is open to group 0, because OpenShift runs an image as an arbitrary user in that group.
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $PACKAGES \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/*-old /var/lib/dpkg/*-old /var/log/* \
    && groupadd --gid 7420 baton \
    && useradd --uid 7420 --gid baton --home-dir /var/lib/baton --shell /usr/sbin/nologin --no-log-init baton \
    && groupadd --gid 7421 batond \
    && groupadd --gid 7422 baton-notify \
    && install -d -o baton -g root -m 770 /var/lib/baton \
    && install -d -o baton -g baton -m 700 /var/lib/baton-agent /var/lib/baton-notify

FROM runtime
COPY --from=build /usr/local/sbin/batond /usr/local/sbin/batond
COPY --from=build /baton /usr/local/bin/baton
COPY --from=build /healthcheck.sh /usr/local/bin/healthcheck.sh
COPY --from=build /LICENSE /NOTICES /licenses.md /usr/local/share/doc/baton/

ARG VERSION=1.3.0
# The commit that it is built from: --build-arg REVISION="$(git rev-parse HEAD)"
ARG REVISION=unknown
LABEL org.opencontainers.image.title="baton" \
    org.opencontainers.image.description="A replicated lock service: one host of many runs each firing of a job" \
    org.opencontainers.image.version="$VERSION" \
    org.opencontainers.image.revision="$REVISION" \
    org.opencontainers.image.licenses="Apache-2.0" \
    org.opencontainers.image.base.name="docker.io/library/debian:trixie-slim"

# Inside a container loopback reaches nobody. The port for clients is 7420 and the one for other nodes 7421; where they
# are published is up to whoever runs it.
ENV BATON_DATA_DIR=/var/lib/baton BATON_HTTP=:7420
EXPOSE 7420 7421
VOLUME /var/lib/baton
WORKDIR /var/lib/baton
USER 7420:7420
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["/usr/local/bin/healthcheck.sh"]
ENTRYPOINT ["/usr/local/sbin/batond"]

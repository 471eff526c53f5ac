# syntax=docker/dockerfile:1
# Nodes, routers and workers all use this image. Build it from the repository root:
#   docker build -f deploy/Dockerfile -t hansard:0.5.0 .

FROM rust:1.100-slim-bookworm AS build
# Versions are not pinned, because Debian removes a version when it publishes a fix.
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install --yes --no-install-recommends g++ libclang-dev make python3 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /build
COPY . .
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/build/target \
    make dist \
    && install -D target/dist/hansard /out/hansard \
    && deploy/sbom.py >/out/hansard.cdx.json

FROM debian:12-slim
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates libstdc++6 \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 65532 --user-group --no-create-home --shell /usr/sbin/nologin hansard \
    && install --directory --owner=hansard --group=hansard --mode=0700 /var/lib/hansard
COPY --from=build /out/hansard /usr/local/bin/hansard
# The software bill of materials (SBOM), for vulnerability scanners.
COPY --from=build /out/hansard.cdx.json /usr/share/doc/hansard/hansard.cdx.json
USER 65532:65532
WORKDIR /var/lib/hansard
# SIGTERM starts a graceful shutdown. The entry point must use the exec form to receive it.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/hansard"]
CMD ["--help"]

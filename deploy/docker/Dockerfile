# Builds a minimal image of a dormouse node. It has static binaries and no shell, and does not run as root.
#
#   docker build -f deploy/docker/Dockerfile --build-arg COMMIT=$(git rev-parse HEAD) -t dormouse .
#   docker run -d --name dormouse -v dormouse:/data -p 8443:8443 -p 8773-8774:8773-8774 \
#     -p 5783-5784:5783-5784/udp -p 5683-5684:5683-5684/udp dormouse --accept-unknown
#   docker cp dormouse:/data/admin-password - | tar -xO   # shows the password of admin
#   docker exec dormouse dormouse-bench device   # a simulated device
#
# Then open https://localhost:8443. The node uses a self-signed certificate; docs/install.md
# explains how to configure your own certificate.

FROM golang:1.27-bookworm AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG COMMIT
# The time zone rules in the base image, and those built into Go, may be months old.
RUN apt-get update && apt-get install -y --no-install-recommends tzdata
RUN CGO_ENABLED=0 go build -trimpath -pgo=node/cmd/dormouse/default.pgo -ldflags="-s -w -X dormouse/internal/util/release.commit=$COMMIT" \
      -o /out/root/ ./node/cmd/dormouse ./bench/cmd/dormouse-bench \
 && mkdir /out/root/licenses \
 && go run ./deploy/internal/licenses >/out/root/licenses/THIRD-PARTY-LICENSES \
 && cp LICENSE NOTICE /out/root/licenses/ \
 && cp /usr/share/doc/ca-certificates/copyright /out/root/licenses/ca-certificates \
 && cp /usr/share/doc/tzdata/copyright /out/root/licenses/tzdata \
 && mkdir -m 1777 /out/root/tmp \
 && mkdir -m 0700 /out/data

FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /usr/share/zoneinfo /usr/share/zoneinfo
COPY --from=build /out/root/ /
# The data volume inherits its owner from this directory.
COPY --from=build --chown=65532:65532 /out/data /data
USER 65532:65532
VOLUME ["/data"]
# These settings are environment variables instead of flags, so that the health check can read them too.
ENV DORMOUSE_DATA=/data DORMOUSE_HTTP=:8443
# Used by dormouse commands, such as: docker exec -it dormouse dormouse devices list
ENV PATH=/ DORMOUSE_API=https://localhost:8443 DORMOUSE_CA=/data/http.crt
# LwM2M and bootstrap, each over CoAP and DTLS; HTTPS; firmware downloads over HTTP and HTTPS
# CoAP over TCP and TLS is off by default; compose.tcp.yaml shows how to turn it on.
EXPOSE 5783/udp 5784/udp 5683/udp 5684/udp 8443/tcp 8773/tcp 8774/tcp
HEALTHCHECK --interval=10s --timeout=5s --start-period=1m CMD ["/dormouse", "ready"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["/dormouse"]

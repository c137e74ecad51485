# Extends compose.yaml, so that devices can also connect over TCP and TLS.
#
#   docker compose -f deploy/docker/compose.yaml -f deploy/docker/compose.tcp.yaml up -d
#
# To allow only TLS, set DORMOUSE_COAP_TCP=off in your environment.
services:
  dormouse:
    environment:
      DORMOUSE_COAP_TCP: ${DORMOUSE_COAP_TCP:-:5783}
      DORMOUSE_COAPS_TCP: ${DORMOUSE_COAPS_TCP:-:5784}
    ports:
      - 5783:5783/tcp
      - 5784:5784/tcp
    ulimits:
      nofile: 65536 # each connection takes one file

# A demo cluster of three nodes and two routers in one container. Start it, and open http://localhost:7501:
#   docker compose -f deploy/compose.yaml up
#
# Set HANSARD_IMAGE to use a published image. Otherwise Docker builds one.
name: hansard
services:
  hansard:
    image: ${HANSARD_IMAGE:-hansard:0.5.0}
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    command: ["dev", "--listen", "0.0.0.0:7501", "--grpc-listen", "0.0.0.0:7500"]
    # The demo users need no password, so publish these ports to loopback only.
    ports:
      - 127.0.0.1:7500:7500
      - 127.0.0.1:7501:7501
    volumes:
      - data:/var/lib/hansard
    init: true
    stop_grace_period: 1m
volumes:
  data:

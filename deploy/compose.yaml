# A WeightSwarm node in a container; docs/install.md is the guide. Load the image from `deploy/build image`,
# put these two lines in a file named .env beside this one, and run `docker compose up -d`:
#
#   WEIGHTSWARM_INVITE=wsw1...
#   WEIGHTSWARM_DONATE=/data=500GB
#
# To start a new network, leave out the invite and run `docker exec weightswarm weightswarm network create NAME`.
# `docker compose down` keeps everything. `down --volumes` deletes the node's keys and its copies of models.
services:
  weightswarm:
    image: localhost/weightswarm:latest
    container_name: weightswarm
    restart: unless-stopped
    # Any user id works. For folders of the host, use their owner's.
    user: "${WEIGHTSWARM_USER:-1000:1000}"
    env_file: .env
    environment:
      # The dashboard stays closed until you run `docker exec -it weightswarm weightswarm dashboard password`.
      WEIGHTSWARM_DASHBOARD_LISTEN: "${WEIGHTSWARM_DASHBOARD_LISTEN-6894}"
    volumes:
      # Keys, settings and database. Keep them on a local disk.
      - state:/state
      # The donated space. To use a folder of the host, replace `data` with its path.
      - data:/data
    ports:
      - "6890:6890"
      - "6891:6891"
      - "6891:6891/udp"
      - "6894:6894"
    read_only: true
    tmpfs:
      - /tmp
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges
    stop_grace_period: 90s

volumes:
  state:
  data:

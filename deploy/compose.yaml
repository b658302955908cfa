# A WeightSwarm node; docs/install.md is the guide. Load the image, start this file, and open the link in the
# container's log. `docker compose down` keeps everything. `down --volumes` deletes the node's keys and its copies.
services:
  weightswarm:
    image: localhost/weightswarm:latest
    pull_policy: never
    container_name: weightswarm
    restart: unless-stopped
    # Published ports can hide the addresses of other nodes, and keep UPnP from the router.
    network_mode: host
    # Write values here, or in a file named .env beside this one. All may be empty.
    environment:
      # The user and group that own the node's files.
      PUID: "${PUID:-}"
      PGID: "${PGID:-}"
      TZ: "${TZ:-UTC}"
      WEIGHTSWARM_INVITE: "${WEIGHTSWARM_INVITE:-}"
      WEIGHTSWARM_DONATE: "${WEIGHTSWARM_DONATE:-}"
      WEIGHTSWARM_DASHBOARD_LISTEN: "${WEIGHTSWARM_DASHBOARD_LISTEN-6894}"
      # Lets the node restart to find a disk that the host has mounted late. Needs the restart policy above.
      WEIGHTSWARM_RESTART_FOR_VOLUMES: "true"
    volumes:
      # Keys, settings and database.
      - state:/state
      # The donated space. Replace `data` with a folder on your disk or pool, such as /mnt/tank/weightswarm.
      - data:/data
    read_only: true
    tmpfs:
      - /tmp
    cap_drop: [ALL]
    # For preparing the volumes and leaving root. The daemon itself has none of them.
    cap_add: [CHOWN, DAC_OVERRIDE, SETGID, SETUID]
    security_opt:
      - no-new-privileges
    stop_grace_period: 90s

volumes:
  state:
  data:

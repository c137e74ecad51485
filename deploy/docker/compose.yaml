# Runs a single dormouse node. The profile "monitoring" adds Prometheus with the alert rules,
# and Grafana with the dashboard.
#
#   docker compose -f deploy/docker/compose.yaml --profile monitoring up -d
#   docker compose -f deploy/docker/compose.yaml cp dormouse:/data/admin-password - | tar -xO   # shows the admin password
#
# dormouse is at https://localhost:8443, Grafana at http://localhost:3000.
services:
  dormouse:
    image: dormouse
    build:
      context: ../..
      dockerfile: deploy/docker/Dockerfile
      args:
        COMMIT: ${COMMIT:-}
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      DORMOUSE_METRICS: ":9783" # this port is not published, because it has no authentication
      DORMOUSE_ADMIN_PASSWORD: ${DORMOUSE_ADMIN_PASSWORD:-}
      DORMOUSE_PUBLIC_HOST: ${DORMOUSE_PUBLIC_HOST:-}
      DORMOUSE_ACCEPT_UNKNOWN: ${DORMOUSE_ACCEPT_UNKNOWN:-false}
    ports:
      - 5783:5783/udp
      - 5784:5784/udp
      - 5683:5683/udp
      - 5684:5684/udp
      - 8443:8443/tcp
      - 8773:8773/tcp
      - 8774:8774/tcp
    volumes:
      - dormouse:/data
    mem_limit: 1g
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    restart: unless-stopped
    ports:
      - 127.0.0.1:9090:9090
    volumes:
      - ../monitoring/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    profiles: [monitoring]
    restart: unless-stopped
    ports:
      - 127.0.0.1:3000:3000
    volumes:
      - ./grafana-datasource.yaml:/etc/grafana/provisioning/datasources/dormouse.yaml:ro
      - ./grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/dormouse.yaml:ro
      - ../monitoring/dashboard.json:/etc/grafana/dashboards/dormouse.json:ro
      - grafana:/var/lib/grafana

volumes:
  dormouse:
  prometheus:
  grafana:

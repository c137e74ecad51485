apiVersion: 1
providers:
  - name: dormouse
    options:
      path: /etc/grafana/dashboards

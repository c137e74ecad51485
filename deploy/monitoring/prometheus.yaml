global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yaml
scrape_configs:
  # One job for each cluster, with "dormouse" in its name. List every node.
  - job_name: dormouse
    static_configs:
      - targets: ["dormouse:9783"]

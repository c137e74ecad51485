# Settings of dormouse.service. Every flag of `dormouse --help` is a key here.
# Check this file with: dormouse config --config /etc/dormouse/dormouse.yaml
# Then run `systemctl reload dormouse`; the log says if a change needs a restart.

# Serve the web interface and the API to other machines, with TLS.
#http: ":8443"

# The name by which devices reach this server. Bootstrap tells it to them.
#public-host: lwm2m.example.com

# Let any device register, without security. For trials and closed networks.
#accept-unknown: true

# Serve /metrics to Prometheus, without a login.
#metrics: 127.0.0.1:9783

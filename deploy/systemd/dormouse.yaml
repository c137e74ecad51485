# Settings of dormouse.service. Every flag that `dormouse flags` lists can be used as a key in this file.
# Check this file with: dormouse config --config /etc/dormouse/dormouse.yaml
# Then run `systemctl reload dormouse`; the log tells you if a change requires a restart.

# Serve the web interface and the API to other machines, with TLS.
#http: ":8443"

# The host name at which devices reach this server. The bootstrap server writes it to the devices.
#public-host: lwm2m.example.com

# Also serve devices over TCP: with TLS and certificates, or without encryption. A change needs a restart.
#coaps-tcp: ":5784"
#coap-tcp: ":5783"

# Let any device register, without security. Use this only for testing or in closed networks.
#accept-unknown: true

# Serve /metrics to Prometheus, without a login.
#metrics: 127.0.0.1:9783

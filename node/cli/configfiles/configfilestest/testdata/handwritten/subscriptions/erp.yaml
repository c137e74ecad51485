name: erp
kinds: [events, alarms]
filter: deviceId eq 'name:meter-1'
rateLimit: 10
paused: true
target:
  type: webhook
  url: http://127.0.0.1:32649/hooks/${SUBSCRIPTION_ERP_URL1}
  secret: ${SUBSCRIPTION_ERP_SECRET}
  headers:
    Authorization: Bearer ${TOKEN}

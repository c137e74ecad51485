name: service
url: http://127.0.0.1:32649/decode?key=${DECODER_SERVICE_URL1}
timeout: 500ms
secret: ${DECODER_SERVICE_SECRET}
authorization: ${DECODER_SERVICE_AUTHORIZATION}

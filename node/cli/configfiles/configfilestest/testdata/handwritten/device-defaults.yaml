lwm2mRequestTimeout: 30000
serializationFormat: tlv

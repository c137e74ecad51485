apiVersion: v2
name: dormouse
description: Runs a cluster of dormouse, an LwM2M device management server
type: application
version: 0.8.0
appVersion: 0.8.0
# The image has no shell, so the preStop hook needs the sleep action.
kubeVersion: ">=1.30.0-0"

apiVersion: v2
name: quorate
description: Failover clustering for bare-metal Linux hosts
type: application
# make generate copies both versions from pkg/version/VERSION.
version: 0.5.0
appVersion: v0.5.0
kubeVersion: ">=1.33.0-0"
home: https://quorate.io

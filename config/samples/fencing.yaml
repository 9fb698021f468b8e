# Three hosts with power fencing. Each has a management controller (IPMI or Redfish), and two are also on switched PDUs. The
# credentials are in Secrets, which you create yourself:
#
#   kubectl -n quorate-system create secret generic demo-fencing --from-literal=username=fencer --from-literal=password=...
#   kubectl -n quorate-system create secret generic demo-fencing-strip --from-literal=community=...
#
# config/rbac/fencing_secrets.yaml allows the agents to read them. Install the package fence-agents on every host.
# requireFencing refuses to place a group that needs fencing on a host that has neither a watchdog nor power fencing.
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: fenced}
spec:
  description: Three hosts with power fencing
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: hb, role: Internal, cidrs: [10.78.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.78.2.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  requireFencing: true
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: fenced}
spec:
  clusterName: fenced
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: fenced-a}
spec:
  clusterName: fenced
  addresses: [{network: hb, address: 10.78.1.11}, {network: lan, address: 10.78.2.11}]
  # Level 1 uses the host's own controller. If that does not respond, because it shares the host's power, level 2 switches
  # off the outlets of both power supplies.
  fencing:
  - level: 1
    driver: fence_ipmilan
    parameters: [{name: ip, value: 10.78.3.11}, {name: lanplus, value: "1"}, {name: method, value: onoff}]
    secretRef: {namespace: quorate-system, name: demo-fencing}
    timeout: 30s
  - level: 2
    devices:
    - driver: fence_apc_snmp
      parameters: [{name: ip, value: 10.78.3.200}, {name: plug, value: "1"}]
      secretRef: {namespace: quorate-system, name: demo-fencing-strip}
    - driver: fence_apc_snmp
      parameters: [{name: ip, value: 10.78.3.201}, {name: plug, value: "1"}]
      secretRef: {namespace: quorate-system, name: demo-fencing-strip}
  fencingPolicy: WhenNeeded
  powerAfterFencing: "On"
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: fenced-b}
spec:
  clusterName: fenced
  addresses: [{network: hb, address: 10.78.1.12}, {network: lan, address: 10.78.2.12}]
  fencing:
  - level: 1
    driver: fence_ipmilan
    parameters: [{name: ip, value: 10.78.3.12}, {name: lanplus, value: "1"}, {name: method, value: onoff}]
    secretRef: {namespace: quorate-system, name: demo-fencing}
    timeout: 30s
  - level: 2
    driver: fence_apc_snmp
    parameters: [{name: ip, value: 10.78.3.200}, {name: plug, value: "2"}]
    secretRef: {namespace: quorate-system, name: demo-fencing-strip}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: fenced-c}
spec:
  clusterName: fenced
  addresses: [{network: hb, address: 10.78.1.13}, {network: lan, address: 10.78.2.13}]
  fencing:
  - level: 1
    driver: fence_redfish
    parameters: [{name: ip, value: 10.78.3.13}, {name: systems-uri, value: /redfish/v1/Systems/1}, {name: ssl-insecure, value: "1"}]
    secretRef: {namespace: quorate-system, name: demo-fencing}
    timeout: 1m
  # After fencing, this host stays off until an operator powers it on.
  fencingPolicy: Always
  powerAfterFencing: "Off"

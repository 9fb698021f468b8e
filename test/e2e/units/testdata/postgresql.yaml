apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: postgresql, namespace: demo}
spec:
  groupName: postgresql
  type: GenericService
  dependsOn: [{name: postgresql-ip}, {name: postgresql-disk}]
  looksAliveInterval: 1s # often enough to meet every restart
  health:
    looksAlive: {exec: {command: [/usr/lib/postgresql/15/bin/pg_isready, --host, 10.77.2.182]}}
  genericService: {unit: postgresql@15-main.service}

apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata:
  name: order-book
  namespace: demo
spec:
  clusterName: demo
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata:
  name: order-book-db
  namespace: demo
spec:
  groupName: order-book
  possibleOwners:
  - node-a
  - node-b
  - node-c
  postgreSQL:
    clients:
    - 10.77.2.0/24
    - fd77:2::/64
    dataDirectory: /srv/quorate/order-book
    databases:
    - name: order_book
      owner: order_book
    parameters:
    - name: shared_buffers
      value: 1GB
    port: 5433
    users:
    - name: order_book
      passwordSecretKeyRef:
        key: password
        name: order-book-password
    version: 15
  type: PostgreSQL
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata:
  name: order-book-ip
  namespace: demo
spec:
  dependsOn:
  - name: order-book-db
  groupName: order-book
  ipAddress:
    address: 10.77.2.124/24
    network: lan
  type: IPAddress

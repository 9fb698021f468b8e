# A WINS server at 10.77.2.162 whose database moves with it. Apply it to the demo cluster with
# `kubectl apply -f config/samples/wins.yaml`. Every host needs the Debian package samba.
#
# Give clients the address with DHCP option 44, and SMB shares with `smb.netBIOS.winsServers`. Look a name up:
#   nmblookup --recursion -U 10.77.2.162 NAME
#
# A planned move keeps every name. nmbd saves its database only periodically, so a power cut can lose the registrations of the
# last few minutes. They return when their clients renew them, which the lifetime below makes them do within 20 minutes.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: wins, namespace: demo}
spec:
  clusterName: demo
  description: WINS server
  preferredOwners: [node-c, node-b, node-a]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wins-disk, namespace: demo}
spec:
  groupName: wins
  type: LoopbackDisk
  # nmbd never syncs its database.
  loopbackDisk: {file: /array/disk-7.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/wins, options: [sync]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wins-ip, namespace: demo}
spec:
  groupName: wins
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.162/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wins-name, namespace: demo}
spec:
  groupName: wins
  type: NetworkName
  dependsOn: [{name: wins-ip}]
  networkName: {name: wins}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wins-nmbd, namespace: demo}
spec:
  groupName: wins
  type: GenericApplication
  dependsOn: [{name: wins-disk}, {name: wins-name}]
  genericApplication:
    mode: Daemon
    useNetworkName: true # also gives nmbd its own /run, apart from any other nmbd on the host
    workingDir: /srv/quorate/wins
    command:
    - /bin/sh
    - -ec
    - |
      mkdir -p /run/samba
      cat > /run/samba/smb.conf <<EOF
      [global]
      netbios name = $QUORATE_NETWORK_NAME
      interfaces = 10.77.2.162/24
      bind interfaces only = yes
      wins support = yes
      min wins ttl = 1200
      max wins ttl = 1200
      dns proxy = no
      local master = no
      state directory = $PWD
      private dir = /run/samba
      cache directory = /run/samba
      lock directory = /run/samba
      pid directory = /run/samba
      EOF
      exec /usr/sbin/nmbd --foreground --no-process-group --debug-stdout --log-basename=/run/samba -s /run/samba/smb.conf
    health:
      isAlive:
        exec: {command: [/usr/bin/nmblookup, -s, /dev/null, --recursion, -U, 10.77.2.162, wins]}

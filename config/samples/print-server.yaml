# A CUPS print server whose queues and queued jobs survive a failover. Apply it to the demo cluster with
# `kubectl apply -f config/samples/print-server.yaml`. Every host needs the Debian package cups. The host's own cups.service
# may keep running if it listens only on localhost, which is the default.
#
# Add a printer, as root on the host that runs the group:
#   lpadmin -h /srv/quorate/print/cups.sock -p office -E -v ipp://PRINTER/ipp/print -m everywhere
# Print from a client:
#   lp -h 10.77.2.161 -d office FILE
#
# By default, a power cut loses jobs that cupsd has acknowledged: it never syncs a job's document, and writes the job's control
# file up to 30 s later. The mount option `sync` and `DirtyCleanInterval 0` put both on the disk before the acknowledgement.
# A job that is printing during a failover starts again from its first page.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: print, namespace: demo}
spec:
  clusterName: demo
  description: Print server
  preferredOwners: [node-c, node-b, node-a]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: print-disk, namespace: demo}
spec:
  groupName: print
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-3.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/print, options: [sync]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: print-ip, namespace: demo}
spec:
  groupName: print
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.161/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: print-name, namespace: demo}
spec:
  groupName: print
  type: NetworkName
  dependsOn: [{name: print-ip}]
  networkName: {name: print}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: print-cups, namespace: demo}
spec:
  groupName: print
  type: GenericApplication
  dependsOn: [{name: print-disk}, {name: print-name}]
  genericApplication:
    mode: Daemon
    useNetworkName: true # also gives cupsd its own /run, apart from the host's cupsd
    workingDir: /srv/quorate/print
    # Each start writes the two configuration files, so edit them here. cupsd keeps the printers in etc/printers.conf.
    command:
    - /bin/sh
    - -ec
    - |
      mkdir -p etc/ssl spool/tmp cache log /run/cups
      cat > etc/cups-files.conf <<EOF
      ServerRoot $PWD/etc
      ServerKeychain $PWD/etc/ssl
      RequestRoot $PWD/spool
      TempDir $PWD/spool/tmp
      CacheDir $PWD/cache
      AccessLog $PWD/log/access_log
      ErrorLog $PWD/log/error_log
      PageLog $PWD/log/page_log
      SystemGroup root
      SyncOnClose Yes
      EOF
      cat > etc/cupsd.conf <<EOF
      Listen 10.77.2.161:631
      Listen $PWD/cups.sock
      ServerName $QUORATE_NETWORK_NAME
      DirtyCleanInterval 0
      ErrorPolicy retry-current-job
      PreserveJobFiles No
      Browsing No
      <Location />
        Order allow,deny
        Allow from 10.77.2.0/24
      </Location>
      <Location /admin>
        Order allow,deny
      </Location>
      EOF
      exec /usr/sbin/cupsd -f -c "$PWD/etc/cupsd.conf" -s "$PWD/etc/cups-files.conf"
    health:
      isAlive:
        exec: {command: [/bin/sh, -c, 'lpstat -h 10.77.2.161 -r | grep -qx "scheduler is running"']}

package inbox

// ServerRoot is the root directory of the servers that [ServersScript] starts.
const ServerRoot = "/run/servers/root"

// ServersScript starts Debian's Postfix and Alertmanager on the client host, in an overlay of their root file system.
const ServersScript = `mkdir /run/servers; mount -t tmpfs servers /run/servers; cd /run/servers; mkdir upper work root
mount -t overlay servers -o "lowerdir=/opt/monitoring,upperdir=upper,workdir=work" root
mount --rbind /dev root/dev; mount -t proc proc root/proc
chroot root sh -ec '
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail -addext "subjectAltName=IP:$0" \
    -keyout /etc/ssl/private/ssl-cert-snakeoil.key -out /etc/ssl/certs/ssl-cert-snakeoil.pem
  postconf myhostname=mail.example.com mydestination=example.com inet_interfaces=all smtpd_peername_lookup=no
  postfix start' "$1" </dev/null
echo '{route: {receiver: none}, receivers: [{name: none}]}' >root/alertmanager.yml
setsid -f chroot root prometheus-alertmanager --config.file /alertmanager.yml --cluster.listen-address= >am.log 2>&1`

# Gives a guest the sample's disk and program. node-a goes first, and creates the disk with a file system on it.
if [ "$(hostname)" = node-a ]; then
	truncate -s 4G /run/ledger.img
	mkfs.ext4 -q /run/ledger.img 8M
	store=/sys/kernel/config/target/core/fileio_1/ledger
	lun=$(echo /sys/kernel/config/target/iscsi/iqn*)/tpgt_1/lun/lun_0
	mkdir -p $store "$lun"
	echo fd_dev_name=/run/ledger.img,fd_dev_size=4294967296 >$store/control
	echo 1 >$store/enable
	echo 1ed6e2 >$store/wwn/vpd_unit_serial
	ln -s $store "$lun/disk"
fi
until dd if=/dev/sda of=/dev/null count=1; do
	for host in /sys/class/scsi_host/*; do echo '- - -' >"$host/scan"; done
	sleep 1
done
mkdir -p /dev/disk/by-id /usr/local/bin
ln -s /dev/sda /dev/disk/by-id/wwn-0x60014051ed6e20000000000000000000
ln -s /payload/ledger /usr/local/bin/ledger

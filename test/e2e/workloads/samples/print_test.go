package samples

import (
	"testing"

	"github.com/quorate/quorate/test/lab"
)

// printerURI escapes the p of /printers/, because cupsd does not share a queue that it recognises as another server's.
const printerURI = "ipp://10.77.2.250:8631/%70rinters/sink?waitjob=false&waitprinter=false"

// switchPrinterOn starts a second cupsd as the printer. Its queue is stopped, so it keeps the documents that it receives.
const switchPrinterOn = `mkdir -p /run/printer/spool; cd /run/printer
printf '%s /run/printer\n' ServerRoot ServerKeychain StateDir CacheDir TempDir >files.conf
printf '%s /run/printer/log\n' ErrorLog AccessLog PageLog >>files.conf
echo RequestRoot /run/printer/spool >>files.conf
printf '%s\n' 'Listen 10.77.2.250:8631' 'Listen /run/printer/cups.sock' '<Location />' 'Order allow,deny' 'Allow all' '</Location>' >cupsd.conf
printf '%s\n' '<Printer sink>' 'DeviceURI file:///dev/null' 'State Stopped' 'Accepting Yes' 'Shared Yes' '</Printer>' >printers.conf
/usr/sbin/cupsd -c $PWD/cupsd.conf -s $PWD/files.conf >/dev/null 2>&1 </dev/null`

// The printer is off while jobs queue up. The power is cut directly after the last job is acknowledged.
func TestPrintServer(t *testing.T) {
	c := bed.Begin(t)
	apply(c, "print-server.yaml")
	c.AwaitOnline("print", "node-c")
	c.Host("node-c").Run("/usr/sbin/lpadmin -h /srv/quorate/print/cups.sock -p office -E -v '" + printerURI + "'")
	c.Host(lab.Client).Run(`mkdir /run/documents; cd /run/documents
for i in 1 2 3 4 5 6; do head -c 100000 /dev/urandom >$i; done
for i in 1 2 3 4 5; do lp -h 10.77.2.161 -d office -o raw $i; done`)
	c.PowerCut("node-c")

	c.AwaitOnline("print", "node-b")
	c.Host(lab.Client).Run("lp -h 10.77.2.161 -d office -o raw /run/documents/6")
	const want = "office-1 office-2 office-3 office-4 office-5 office-6"
	if got := c.Host(lab.Client).Run("echo $(lpstat -h 10.77.2.161 -o | cut -d' ' -f1)"); got != want {
		t.Fatalf("the queue after the failover is %q, want %q", got, want)
	}
	c.Host(lab.Client).Run(switchPrinterOn)
	c.Host(lab.Client).Eventually(`queue=$(lpstat -h 10.77.2.161 -o); echo "$queue"; test -z "$queue"`)
	c.Host(lab.Client).Run(`for i in 1 2 3 4 5 6; do cmp /run/documents/$i /run/printer/spool/d0000$i-001; done`)
}

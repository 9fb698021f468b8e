package secret

import "testing"

func TestInCommand(t *testing.T) {
	for line, want := range map[string]bool{
		"-e DB_PASS=x": true, "-e DB_PW=x": true, "-u admin:x http://localhost/": true, "--token x": true,
		"/usr/bin/mysql -uapp -px": true, "/usr/bin/redis-cli -a x monitor": true,
		"-U TCP-LISTEN:7000,fork /dev/null": false, "socat -u udp4-recv:514 -": false, "-u OPEN:/dev/null TCP:db:1": false,
		"-u TCP:proxy:80,proxyauth=me:x -": true, "curl -U tcpadmin:x": true,
		"ssh -p22 host": false, "rsync -a here there": false, "mysql --port 3306": false, "-u admin http://localhost:80/": false,
	} {
		if got := InCommand(line); got != want {
			t.Errorf("%q: got %t, want %t", line, got, want)
		}
	}
}

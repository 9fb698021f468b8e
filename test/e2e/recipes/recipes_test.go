package recipes

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/tutorial"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// recipe describes the test of one page. write stores $1 on the owner, and read finds it at the address $2.
type recipe struct {
	page, pkg, unit, group, address, directory string
	prepare, write, read                       string
}

const redisLogin = "export REDISCLI_AUTH=YOUR-PASSWORD; "

var recipes = []recipe{{
	page: "mariadb", pkg: "mariadb-server", unit: "mariadb", group: "db", address: "102", directory: "/var/lib/mysql",
	prepare: `mariadb -e "CREATE DATABASE d; CREATE TABLE d.t (v text); GRANT ALL ON d.* TO u IDENTIFIED BY 'p'"`,
	write:   `mariadb d -e "INSERT t VALUES ('$1')"`,
	read:    `mariadb --connect-timeout 3 -h $2 -u u -pp d -e 'SELECT v FROM t' | grep -x $1`,
}, {
	page: "redis", pkg: "redis-server", unit: "redis-server", group: "cache", address: "103", directory: "/var/lib/redis",
	write: redisLogin + "redis-cli set $1 $1 | grep -x OK",
	read:  redisLogin + "timeout 3 redis-cli -h $2 get $1 | grep -x $1",
}, {
	page: "mosquitto", pkg: "mosquitto", unit: "mosquitto", group: "broker", address: "104",
	directory: "/var/lib/mosquitto",
	// Mosquitto does not sync the rename of its database, which ext4 commits within 5 s.
	write: "mosquitto_pub -q 1 -r -t $1 -m $1; sleep 7",
	read:  "timeout 3 mosquitto_sub -h $2 -t $1 -C 1 | grep -x $1",
}, {
	page: "iscsi", pkg: "tgt", unit: "tgt", group: "san", address: "106", directory: "/srv/iscsi",
	prepare: "mkdir /srv/iscsi; truncate -s 8M /srv/iscsi/lun1.img; setfacl -m u:nobody:r,d:u:nobody:r /srv/iscsi",
	write:   "echo $1 | dd of=/srv/iscsi/lun1.img seek=${1#v} conv=notrunc,fsync",
	read: `timeout 3 iscsi-readcapacity16 iscsi://$2/iqn.2026-01.org.example:san/1 | grep 8388608
		grep -q $1 /srv/iscsi/lun1.img; getfacl /srv/iscsi | grep default:user:nobody`,
}, {
	page: "haproxy", pkg: "haproxy", unit: "haproxy", group: "proxy", address: "105",
	write: `printf "frontend $1\n bind :900${1#v}\n monitor-uri /\n" >>/etc/haproxy/haproxy.cfg
		systemctl reload haproxy; sleep 2`,
	read: "curl -fsS -m 3 http://$2:900${1#v}/",
}}

// services are all recipes on one cluster. written counts the values that each must have.
type services struct{ written int }

func TestRecipes(t *testing.T) {
	e2etest.Long(t)
	need.Test(t, need.Built("stock-host-recipes", "stock-host-recipes"))
	c := e2etest.TwoServers(t, "")
	s := &services{}
	s.install(c)
	s.adopt(c)
	c.Step("upgrade and move", s.upgrade)
	c.Step("power cut of node-b", func(c *e2etest.Test) { s.cutPower(c, "node-b", "node-a") })
	c.Step("power cut of node-a", func(c *e2etest.Test) { s.cutPower(c, "node-a", "node-b") })
	c.Step("removal", s.remove)
}

func (s *services) write(c *e2etest.Test, owner string) {
	s.written++
	for _, r := range recipes {
		c.Host(owner).Run(r.write, fmt.Sprint("v", s.written))
	}
}

// wantData waits for the first value, and then requires the others at once.
func (s *services) wantData(h e2etest.Host, r *recipe, address string) {
	h.Eventually("systemctl is-active "+r.unit+"; "+r.read, "v1", address)
	for n := 2; n <= s.written; n++ {
		h.Run(r.read, fmt.Sprint("v", n), address)
	}
}

func (s *services) wantServed(c *e2etest.Test, owner string) {
	for _, r := range recipes {
		s.wantData(c.Host(owner), &r, "10.77.2."+r.address)
	}
}

func commandsOf(c *e2etest.Test, page string) []tutorial.Step {
	text, err := os.ReadFile("../../../docs/" + page + ".md")
	c.Must(err)
	return tutorial.Steps(string(text))
}

// install starts the preinstalled packages, as their installation would.
func (s *services) install(c *e2etest.Test) {
	c.RunOnAll("install -d -o redis -g redis /var/log/redis") // the lab replaces /var/log
	for _, r := range recipes {
		if strings.HasPrefix(r.directory, "/var/lib") {
			c.Host("node-a").MakeRenamable(r.directory)
			c.Host("node-b").MakeRenamable(r.directory)
		}
		c.Host("node-b").Run("systemctl enable --now " + r.unit)
		c.Host("node-a").Run("systemctl enable --now " + r.unit + "\n" + r.prepare)
	}
	s.write(c, "node-a")
}

func (s *services) adopt(c *e2etest.Test) {
	for i, r := range recipes {
		disk := fmt.Sprintf("/array/disk-%d.img", i+1)
		inLab := strings.NewReplacer("192.0.2.", "10.77.2.", "/dev/disk/by-id/YOUR-LUN", disk)
		steps := commandsOf(c, "recipes/"+r.page)
		// The lab has no DRBD.
		steps = slices.DeleteFunc(steps, func(s tutorial.Step) bool { return s.Section == "On mirrored disks" })
		if len(steps) > 3 {
			c.Errorf("%s needs %d commands", r.page, len(steps))
		}
		for _, step := range steps {
			c.Log(c.Host("node-a").Run(inLab.Replace(step.Command)))
		}
	}
	s.wantServed(c, "node-a")
	c.Host("node-b").Eventually("quorate status")
}

// upgrade reinstalls the packages, which runs the scripts of an upgrade, in the order that the manual gives.
func (s *services) upgrade(c *e2etest.Test) {
	reinstall := func(host string) {
		for _, r := range recipes {
			c.Host(host).Run("DEBIAN_FRONTEND=noninteractive dpkg -i /var/cache/quorate-debs/$1_*", r.pkg)
		}
	}
	s.write(c, "node-a")
	reinstall("node-b")
	for _, r := range recipes {
		c.Host("node-b").Run("quorate move $1 node-b", r.group)
	}
	reinstall("node-a")
	s.wantServed(c, "node-b")
	c.Host("node-b").Eventually("quorate status")
}

func (s *services) cutPower(c *e2etest.Test, owner, survivor string) {
	s.write(c, owner)
	c.PowerCut(owner)
	s.wantServed(c, survivor)
	c.PowerOn(owner)
	c.Host(owner).Eventually("quorate status")
}

func (s *services) remove(c *e2etest.Test) {
	owner := c.Host("node-b")
	for _, r := range recipes {
		names := strings.NewReplacer("/var/www/html", r.directory, "web", r.group, "nginx", r.unit)
		for _, step := range commandsOf(c, "how-to/packages") {
			applies := r.directory != "" || !strings.Contains(step.Command, "/var/www")
			if step.Section == "Take it out of the cluster" && applies {
				owner.Run(names.Replace(step.Command))
			}
		}
		s.wantData(owner, &r, "10.77.2.12")
	}
}

package e2etest

import "github.com/quorate/quorate/test/internal/form"

// Agents does what an administrator does to agents, with the tools of the lab's form of installation.
type Agents interface {
	// Restart returns when the next agent of the host has been started.
	Restart(host string)
	// Stop takes the agent out of service in order. It stays down until Start.
	Stop(host string)
	Start(host string)
	// Reconfigure has the package manager configure the installed version again.
	Reconfigure(host string)
	// Misconfigure ends the agent, and gives its successors a flag that they refuse until repair is called.
	Misconfigure(host string) (repair func())
}

// AgentPID is a shell word for the process ID of a host's agent.
const AgentPID = `$(pgrep --oldest --full '^[^ ]*quorate-agent run')`

// Agents needs hosts with systemd.
func (c *Test) Agents() Agents {
	if c.form == form.Helm {
		return podAgents{c}
	}
	return unitAgents{c}
}

// unitAgents come from the package quorate or quorate-agent.
type unitAgents struct{ c *Test }

func (a unitAgents) Restart(host string) { a.c.Host(host).Run("systemctl restart quorate-agent") }
func (a unitAgents) Stop(host string)    { a.c.Host(host).Run("systemctl stop quorate-agent") }
func (a unitAgents) Start(host string)   { a.c.Host(host).Run("systemctl start quorate-agent") }

func (a unitAgents) Reconfigure(host string) {
	a.c.Host(host).Run("dpkg-reconfigure -f noninteractive $(dpkg --search /usr/bin/quorate-agent | cut -d: -f1)")
}

func (a unitAgents) Misconfigure(host string) func() {
	a.c.Host(host).Run("echo QUORATE_ARGS=--tpyo >>/etc/default/quorate-agent")
	a.Restart(host)
	return func() { a.c.Host(host).Run("sed -i /tpyo/d /etc/default/quorate-agent") }
}

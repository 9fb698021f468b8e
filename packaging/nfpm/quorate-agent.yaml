# The agent's deb and rpm packages. hack/dist-package.sh adds the version and the architecture.
name: quorate-agent
maintainer: Quorate <maintainers@quorate.io>
homepage: https://quorate.io
license: Apache-2.0
section: admin
priority: optional
description: |-
  failover clustering for bare-metal Linux hosts, the agent
  Quorate moves groups of resources (disks, virtual IPs, services) to another
  host when their host fails. This package is for hosts outside Kubernetes.
  On Kubernetes nodes the Helm chart runs the agent.
recommends: [ca-certificates, e2fsprogs, xfsprogs]
contents:
- {src: "${BINARY}", expand: true, dst: /usr/bin/quorate-agent, file_info: {mode: 0755}}
- {src: packaging/quorate-agent.service, dst: /usr/lib/systemd/system/quorate-agent.service, file_info: {mode: 0644}}
- {src: packaging/quorate-shutdown.service, dst: /usr/lib/systemd/system/quorate-shutdown.service, file_info: {mode: 0644}}
- {src: packaging/quorate-pods.conf, dst: /usr/lib/systemd/system/cri-containerd-.scope.d/quorate.conf, file_info: {mode: 0644}}
- {src: packaging/quorate-pods.conf, dst: /usr/lib/systemd/system/crio-.scope.d/quorate.conf, file_info: {mode: 0644}}
- {src: packaging/quorate-agent.default, dst: /etc/default/quorate-agent, type: config|noreplace, file_info: {mode: 0644}}
- {dst: /etc/quorate, type: dir, file_info: {mode: 0700}}
- {dst: /usr/lib/quorate, type: dir, file_info: {mode: 0755}}
- {dst: /usr/lib/quorate/drivers, type: dir, file_info: {mode: 0755}}
- {dst: /usr/share/doc/quorate-agent, type: dir, file_info: {mode: 0755}}
- {src: packaging/README, dst: /usr/share/doc/quorate-agent/README, file_info: {mode: 0644}}
- {src: packaging/deb/copyright, dst: /usr/share/doc/quorate-agent/copyright, packager: deb, file_info: {mode: 0644}}
- {src: LICENSE, dst: /usr/share/doc/quorate-agent/LICENSE, type: license, packager: rpm, file_info: {mode: 0644}}
overrides:
  deb:
    depends: [init-system-helpers, mount, util-linux]
    suggests: [containerd, fence-agents, lvm2, nfs-common, resource-agents]
    scripts: {postinstall: packaging/deb/postinst, preremove: packaging/deb/prerm, postremove: packaging/deb/postrm}
  rpm:
    depends: [systemd, util-linux]
    suggests: [containerd, fence-agents-all, lvm2, nfs-utils, resource-agents]
    scripts: {postinstall: packaging/rpm/post, preremove: packaging/rpm/preun, postremove: packaging/rpm/postun}

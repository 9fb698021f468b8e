# The deb and rpm packages for hosts of a standalone cluster. hack/dist-package.sh adds the version and the architecture.
name: quorate
maintainer: Quorate <maintainers@quorate.io>
homepage: https://quorate.io
license: Apache-2.0
section: admin
priority: optional
description: |-
  failover clustering for bare-metal Linux hosts
  Quorate moves groups of resources (disks, virtual IPs, services) to another
  host when their host fails. This package forms a cluster without an existing
  Kubernetes: it contains the agent, the control plane and the command line.
conflicts: [quorate-agent, kubectl-quorate]
recommends: [ca-certificates, xfsprogs]
contents:
- {src: "${BINARY}/quorate", expand: true, dst: /usr/bin/quorate, file_info: {mode: 0755}}
- {src: "${BINARY}/agent", expand: true, dst: /usr/bin/quorate-agent, file_info: {mode: 0755}}
- {src: "${BINARY}/kubectl-quorate", expand: true, dst: /usr/bin/kubectl-quorate, file_info: {mode: 0755}}
- {src: kubectl-quorate, dst: /usr/bin/quoratectl, type: symlink}
- {src: cmd/kubectl-quorate/kubectl_complete-quorate, dst: /usr/bin/kubectl_complete-quorate, file_info: {mode: 0755}}
# The upstream programs stay off the PATH, so that the distribution's kubectl and etcd can be installed too.
- {dst: /usr/lib/quorate, type: dir, file_info: {mode: 0755}}
- {dst: /usr/lib/quorate/drivers, type: dir, file_info: {mode: 0755}}
- {src: "${BINARY}/manager", expand: true, dst: /usr/lib/quorate/quorate-manager, file_info: {mode: 0755}}
- {src: "${CONTROL_PLANE}", expand: true, dst: /usr/lib/quorate/controlplane, file_info: {mode: 0755}}
- {src: controlplane, dst: /usr/lib/quorate/etcd, type: symlink}
- {src: controlplane, dst: /usr/lib/quorate/kube-apiserver, type: symlink}
- {src: controlplane, dst: /usr/lib/quorate/kube-controller-manager, type: symlink}
- {src: controlplane, dst: /usr/lib/quorate/kubectl, type: symlink}
- {src: packaging/quorate-agent.service, dst: /usr/lib/systemd/system/quorate-agent.service, file_info: {mode: 0644}}
- {src: packaging/quorate-shutdown.service, dst: /usr/lib/systemd/system/quorate-shutdown.service, file_info: {mode: 0644}}
- {src: packaging/standalone/quorate-adopt@.service, dst: /usr/lib/systemd/system/quorate-adopt@.service, file_info: {mode: 0644}}
- {src: packaging/standalone/quorate-save-changes.service, dst: /usr/lib/systemd/system/quorate-save-changes.service, file_info: {mode: 0644}}
- {src: packaging/standalone/quorate-save.service, dst: /usr/lib/systemd/system/quorate-save.service, file_info: {mode: 0644}}
- {src: packaging/standalone/quorate-save.timer, dst: /usr/lib/systemd/system/quorate-save.timer, file_info: {mode: 0644}}
- {src: packaging/quorate-agent.default, dst: /etc/default/quorate-agent, type: config|noreplace, file_info: {mode: 0644}}
- {src: packaging/standalone/completion.bash, dst: /usr/share/bash-completion/completions/quorate, file_info: {mode: 0644}}
- {src: packaging/standalone/quorate.8, dst: /usr/share/man/man8/quorate.8, file_info: {mode: 0644}}
- {dst: /etc/quorate, type: dir, file_info: {mode: 0700}}
- {dst: /usr/share/doc/quorate, type: dir, file_info: {mode: 0755}}
- {src: packaging/standalone/README, dst: /usr/share/doc/quorate/README, file_info: {mode: 0644}}
- {src: "${BINARY}/quorate.licenses", expand: true, dst: /usr/share/doc/quorate/THIRD-PARTY-LICENSES, file_info: {mode: 0644}}
- {src: packaging/deb/copyright, dst: /usr/share/doc/quorate/copyright, packager: deb, file_info: {mode: 0644}}
- {src: LICENSE, dst: /usr/share/doc/quorate/LICENSE, type: license, packager: rpm, file_info: {mode: 0644}}
overrides:
  deb:
    depends: [e2fsprogs, init-system-helpers, mount, systemd, util-linux]
    replaces: [quorate-agent, kubectl-quorate]
    suggests: [containerd, drbd-utils, fence-agents, lvm2, nfs-common, resource-agents]
    scripts: {postinstall: packaging/deb/postinst, preremove: packaging/deb/prerm, postremove: packaging/deb/postrm}
  rpm:
    depends: [e2fsprogs, systemd, util-linux]
    suggests: [containerd, drbd-utils, fence-agents-all, lvm2, nfs-utils, resource-agents]
    scripts: {postinstall: packaging/rpm/post, preremove: packaging/rpm/preun, postremove: packaging/rpm/postun}

# OpenShift. It has no containerd, so resources of type Container cannot run.
openshift: true

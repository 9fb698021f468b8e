package v1alpha1

// RootMount returns the mount that holds the container's root file system, or nil if the container runs an image.
func (c *Container) RootMount() *ContainerMount {
	for i := range c.Mounts {
		if c.Mounts[i].Path == "/" {
			return &c.Mounts[i]
		}
	}
	return nil
}

// AddressOn returns the container's address on a node, with its prefix length, or "" if it has none there.
func (c *Container) AddressOn(node string) string {
	for _, entry := range c.NodeAddresses {
		if entry.Node == node {
			return entry.Address
		}
	}
	return c.Address
}

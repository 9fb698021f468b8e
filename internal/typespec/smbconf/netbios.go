package smbconf

import (
	"errors"
	"fmt"
)

// CheckNetBIOSName says why a network name cannot be a NetBIOS name.
func CheckNetBIOSName(networkName string) error {
	if networkName == "" {
		return errors.New("the server's NetBIOS name is its network name: add a NetworkName to spec.dependsOn")
	}
	if len(networkName) > maxMemberName {
		return fmt.Errorf("the network name %q is too long for NetBIOS: use at most %d characters", networkName, maxMemberName)
	}
	return nil
}

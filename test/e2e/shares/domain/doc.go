// Package domain tests in the lab that an SMB server joins Samba's Active Directory domain controller, and keeps its Kerberos
// identity through failovers.
package domain

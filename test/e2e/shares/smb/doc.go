// Package smb tests the features of SMB shares with Samba's own clients.
package smb

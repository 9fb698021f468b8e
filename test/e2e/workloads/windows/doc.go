// Package windows tests names in a Windows network against Samba: secure DNS updates, computer accounts, NetBIOS and WINS.
package windows

package main

import _ "time/tzdata" // failback windows name time zones, and the image has no /usr/share/zoneinfo

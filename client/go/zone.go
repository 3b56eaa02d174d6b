package baton

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const zoneDirectory = "/usr/share/zoneinfo"

// loadZone accepts a name in any letter case, as the service does. Without a time zone database it cannot judge the name, and returns nil.
func loadZone(name string) (*time.Location, error) {
	// The service reads no file for these names. A mount on /etc/localtime can cover Etc/UTC with another zone's rules.
	if strings.EqualFold(name, "UTC") || strings.EqualFold(name, "Etc/UTC") {
		return time.UTC, nil
	}
	if zone, err := time.LoadLocation(name); err == nil {
		return zone, nil
	}
	if _, err := os.Stat(filepath.Join(zoneDirectory, "Europe")); err != nil {
		return nil, nil
	}
	spelled := ""
	for _, part := range strings.Split(name, "/") {
		entries, _ := os.ReadDir(filepath.Join(zoneDirectory, spelled))
		for _, entry := range entries {
			if strings.EqualFold(entry.Name(), part) {
				part = entry.Name()
			}
		}
		spelled = filepath.Join(spelled, part)
	}
	zone, err := time.LoadLocation(spelled)
	if err != nil {
		return nil, fmt.Errorf("there is no time zone %q; use an IANA name such as Europe/Berlin, or Etc/GMT-2 for UTC+2", name)
	}
	return zone, nil
}

package baton

import (
	"testing"
	"time"
)

func TestUTCNeedsNoZoneFile(t *testing.T) {
	for _, name := range []string{"utc", "Etc/UTC"} {
		if zone, err := loadZone(name); zone != time.UTC || err != nil {
			t.Errorf("loadZone(%q) = %v, %v", name, zone, err)
		}
	}
}

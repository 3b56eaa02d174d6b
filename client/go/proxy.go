package baton

import (
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
)

// proxyFor reads the proxy variables as libcurl does, so that a program reaches every cluster that the baton command reaches.
// http.ProxyFromEnvironment differs: it reads HTTP_PROXY, prefers upper case, and ignores all_proxy.
func proxyFor(outgoing *http.Request) (*url.URL, error) {
	text := firstVariable("http_proxy", "all_proxy", "ALL_PROXY")
	if outgoing.URL.Scheme == "https" {
		text = firstVariable("https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY")
	}
	if text == "" || isDirect(outgoing.URL.Hostname()) {
		return nil, nil
	}
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	proxy, err := url.Parse(strings.Replace(text, "socks5h://", "socks5://", 1)) // net/http always lets the proxy resolve names
	if err != nil || (proxy.Scheme != "http" && proxy.Scheme != "https" && proxy.Scheme != "socks5") {
		return nil, errors.New("the proxy variable is not an http, https or socks5 URL") // its text may hold a password
	}
	return proxy, nil
}

func firstVariable(names ...string) string {
	for _, name := range names {
		if value := os.Getenv(name); value != "" {
			return value
		}
	}
	return ""
}

// isDirect tells whether host is a loopback address, or matches a domain, an address or a network in no_proxy.
func isDirect(host string) bool {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	address := net.ParseIP(host)
	entries := strings.NewReplacer(",", " ", "[", "", "]", "").Replace(strings.ToLower(firstVariable("no_proxy", "NO_PROXY")))
	for _, entry := range strings.Fields(entries) {
		if _, network, err := net.ParseCIDR(entry); err == nil && network.Contains(address) {
			return true
		}
		if entry == "*" || strings.HasSuffix("."+host, "."+strings.Trim(entry, ".")) {
			return true
		}
	}
	return host == "localhost" || address.IsLoopback()
}

package baton

import (
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTheProxyIsChosenAsByLibcurl(t *testing.T) {
	for _, test := range []struct{ variables, endpoint, proxy string }{
		{"HTTP_PROXY=a:1", "http://n.test", ""},
		{"HTTP_PROXY=a:1 http_proxy=b:1 all_proxy=c:1", "http://n.test", "http://b:1"},
		{"HTTPS_PROXY=a:1 http_proxy=b:1", "https://n.test", "http://a:1"},
		{"ALL_PROXY=socks5h://a:1", "https://n.test", "socks5://a:1"},
		{"all_proxy=a:1", "http://127.0.0.2", ""},
		{"all_proxy=a:1 no_proxy=.n.test NO_PROXY=other", "http://N.test", ""},
		{"all_proxy=a:1 no_proxy=n.test", "http://an.test", "http://a:1"},
		{"all_proxy=a:1 NO_PROXY=x,fd00::/8", "http://[fd12::1]:7420", ""},
	} {
		for _, name := range []string{"http_proxy", "https_proxy", "all_proxy", "no_proxy"} {
			t.Setenv(name, "")
			t.Setenv(strings.ToUpper(name), "")
		}
		for _, variable := range strings.Fields(test.variables) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
		}
		proxy, err := proxyFor(httptest.NewRequest("GET", test.endpoint, nil))
		if err != nil || (proxy == nil) != (test.proxy == "") || (proxy != nil && proxy.String() != test.proxy) {
			t.Errorf("%+v: got %v, %v", test, proxy, err)
		}
	}
}

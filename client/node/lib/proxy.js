"use strict";

// Treats the proxy variables as libcurl does. Node's own support for them lacks all_proxy, and networks in no_proxy.

const http = require("node:http");
const https = require("node:https");
const net = require("node:net");
const tls = require("node:tls");
const { InvalidError } = require("./errors.js");

/** @param {string} host */
const withoutBrackets = (host) => host.replace(/^\[|\]$/g, "");

/**
 * @param {string} host
 * @param {string} entry of no_proxy: `*`, a domain, an address or a CIDR block
 */
function matches(host, entry) {
    const [name, bits] = withoutBrackets(entry.toLowerCase()).replace(/^\./, "").split("/");
    const version = net.isIP(name);
    if (version !== 0 && version === net.isIP(host) && /^\d+$/.test(bits) && Number(bits) <= (version === 4 ? 32 : 128)) {
        const family = version === 4 ? "ipv4" : "ipv6";
        const block = new net.BlockList();
        block.addSubnet(name, Number(bits), family);
        return block.check(host, family);
    }
    return name === "*" || host === name || host.endsWith(`.${name}`);
}

/**
 * @param {URL} url
 * @param {NodeJS.ProcessEnv} env
 * @returns {URL | undefined}
 */
function proxyFor(url, env) {
    const host = withoutBrackets(url.hostname);
    const text = (url.protocol === "https:" ? env.https_proxy || env.HTTPS_PROXY : env.http_proxy) || env.all_proxy || env.ALL_PROXY;
    const exceptions = `localhost,127.0.0.0/8,::1,${env.no_proxy || env.NO_PROXY || ""}`.match(/[^\s,]+/g) ?? [];
    if (!text || exceptions.some((entry) => matches(host, entry))) {
        return undefined;
    }
    const whole = text.includes("://") ? text : `http://${text}`;
    if (!whole.startsWith("http://")) {
        throw new InvalidError(`only http:// proxies are supported; change the proxy variable or add ${host} to no_proxy`);
    }
    try {
        const proxy = new URL(whole);
        proxyOptions(proxy);
        return proxy;
    } catch {
        throw new InvalidError(`the proxy variable for ${host} is not a valid URL`);
    }
}

/** @param {URL} proxy */
function proxyOptions(proxy) {
    const credentials = Buffer.from(decodeURIComponent(`${proxy.username}:${proxy.password}`)).toString("base64");
    return {
        hostname: withoutBrackets(proxy.hostname),
        port: proxy.port || 80,
        headers: proxy.username ? { "proxy-authorization": `Basic ${credentials}` } : {},
    };
}

/** An HTTPS agent that uses CONNECT for requests with the option `tunnel`. */
class TunnelAgent extends https.Agent {
    /**
     * @param {any} options
     * @param {any} done
     * @returns {any}
     */
    createConnection(options, done) {
        if (!options.tunnel) {
            return super.createConnection(options, done);
        }
        const { proxy, target, signal } = options.tunnel;
        const { headers, ...address } = proxyOptions(proxy);
        const { autoSelectFamily, lookup } = options;
        const connection = { ...address, autoSelectFamily, lookup, agent: false, signal };
        http.request({ ...connection, method: "CONNECT", path: target, headers: { ...headers, host: target } })
            .on("connect", (response, socket) => {
                if (response.statusCode === 200) {
                    done(null, tls.connect({ socket, host: options.host, servername: options.servername, secureContext: options.secureContext }));
                } else {
                    socket.destroy();
                    done(new Error(`the proxy responded with HTTP ${response.statusCode}`));
                }
            })
            .on("error", done)
            .end();
    }
}

/**
 * The request options that send `url` through `proxy`.
 * @param {URL} url
 * @param {URL} proxy
 * @param {object} headers
 * @param {AbortSignal} signal
 */
function through(url, proxy, headers, signal) {
    if (url.protocol === "https:") {
        return { tunnel: { proxy, target: `${url.hostname}:${url.port || 443}`, signal } };
    }
    const options = proxyOptions(proxy);
    return { ...options, path: url.href, headers: { ...headers, ...options.headers, host: url.host } };
}

exports.TunnelAgent = TunnelAgent;
exports.proxyFor = proxyFor;
exports.through = through;

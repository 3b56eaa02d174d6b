# Gives the user of debian-13 settings that the README's commands must not depend on: a space in the checkout's path, umask 027,
# a German locale and a proxy. Sourced by run.sh.
# shellcheck shell=sh disable=SC2154,SC2034

# Nothing listens on the proxy's port, so every request that uses the proxy fails.
use_habits() {
    checkout='/home/user/My Projects/baton'
    user_settings='umask 027 && export LANG=de_DE.UTF-8 LANGUAGE=de'
    command_settings='export http_proxy=http://127.0.0.1:9'
}

# The base system has no translations, and its dpkg skips those of new packages.
install_german() {
    echo 'path-include=/usr/share/locale/de/*' >"$system/etc/dpkg/dpkg.cfg.d/translations" &&
        as_root apt-get -q update && apt_install --reinstall locales bash coreutils &&
        as_root localedef -i de_DE -f UTF-8 de_DE.UTF-8 && as_root apt-get -q distclean
}

install_habits() {
    install_german && chmod -R g-w,o= "$system$checkout" &&
        echo 'Acquire::http::Proxy "DIRECT";' >"$system/etc/apt/apt.conf.d/50no-proxy"
}

bash_prints_german() {
    as_user 'bash -c no-such-command' 2>&1 | grep 'nicht gefunden'
}

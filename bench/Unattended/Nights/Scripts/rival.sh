#!/bin/sh
# Runs in a machine without NannyOrleans: rival.sh set-up-guest | set-up-node | upgrade | has-new-kernel
set -eu
umask 022
export DEBIAN_FRONTEND=noninteractive

configure_unattended_upgrades() {
    cat >/etc/apt/apt.conf.d/52unattended-upgrades-local <<'END'
Unattended-Upgrade::Origins-Pattern { "origin=Debian"; "origin=Proxmox"; };
Unattended-Upgrade::Mail "root";
Unattended-Upgrade::MailReport "only-on-error";
Dpkg::Options { "--force-confdef"; "--force-confold"; };
END

    # Its emails always arrive, even while the mail server is down. Postfix's own calls still reach the real program.
    dpkg-divert --quiet --local --rename /usr/sbin/sendmail
    install /dev/stdin /usr/sbin/sendmail <<'END'
#!/bin/bash
[ "$*" = '-oi -t' ] || exec -a "$0" /usr/sbin/sendmail.distrib "$@"
python3 -c 'import email.policy, sys
print(email.message_from_file(sys.stdin, policy=email.policy.default)["Subject"])' >>/var/log/email-subjects
END
}

case $1 in
    set-up-guest)
        configure_unattended_upgrades

        # The running unattended-upgrade has the old libraries too, which is no reason to reboot.
        cat >/etc/needrestart/conf.d/automatic.conf <<'END'
$nrconf{restart} = 'a';
$nrconf{blacklist_rc} = [qr(^unattended-upgrades)];
END

        # Debian's libraries don't request a reboot, so this hook does if needrestart has had to leave out a service such as D-Bus.
        cat >/etc/apt/apt.conf.d/99reboot-required <<'END'
DPkg::Post-Invoke { "if needrestart -b -l -r l | grep ^NEEDRESTART-SVC; then touch /run/reboot-required; fi"; };
END
        ;;
    set-up-node)
        echo 'deb [trusted=yes] file:/var/tmp/debian ./' >/etc/apt/sources.list.d/tools.list
        apt-get -qq update
        apt-get -qq --no-install-recommends install unattended-upgrades
        rm -r /etc/apt/sources.list.d/tools.list /var/tmp/debian
        configure_unattended_upgrades
        ;;
    upgrade)
        # As Debian's two timers do it. Neither sends an email when the mirror can't be reached.
        apt-get -qq update || true
        unattended-upgrade --verbose
        ;;
    has-new-kernel) [ "$(printf '%s\n' /boot/vmlinuz-* | sort -V | tail -n 1)" != "/boot/vmlinuz-$(uname -r)" ] ;;
esac

#!/bin/sh
# A machine without NannyOrleans: others.sh set-up|unattended-upgrades|mail|next-debian
set -eu
case $1 in
    set-up)
        apt-get -qq --no-install-recommends install unattended-upgrades >/dev/null
        cat >/etc/apt/apt.conf.d/52unattended-upgrades-local <<'END'
Unattended-Upgrade::Origins-Pattern { "origin=Debian"; "origin=Proxmox"; };
Unattended-Upgrade::Mail "root";
Unattended-Upgrade::MailReport "only-on-error";
Dpkg::Options { "--force-confdef"; "--force-confold"; };
END
        printf '#!/bin/sh\ncat >>/var/mail/owner\n' >/usr/sbin/sendmail
        chmod 755 /usr/sbin/sendmail

        # A host of the lab has no services to restart.
        [ ! -d /etc/pve ] || exit 0
        apt-get -qq --no-install-recommends install needrestart >/dev/null
        # The owner knows what must not be restarted: the server with the passphrase, and the job.
        # The registry stands for one on the internet.
        cat >/etc/needrestart/conf.d/automatic.conf <<'END'
$nrconf{restart} = 'a';
$nrconf{override_rc}{qr(^apache2)} = 0;
$nrconf{override_rc}{qr(^import)} = 0;
$nrconf{override_rc}{qr(^docker-registry)} = 0;
END
        ;;
    unattended-upgrades)
        # As the two daily timers do it. Neither mails about a mirror that is down.
        apt-get -qq update >/dev/null 2>&1 || true
        unattended-upgrade >/dev/null 2>&1 || true

        # Neither Proxmox's kernels nor Debian's libraries request a reboot, so Automatic-Reboot would not be enough.
        if [ -d /etc/pve ]; then
            [ "$(printf '%s\n' /boot/vmlinuz-* | sort -V | tail -n 1)" = "/boot/vmlinuz-$(uname -r)" ] || echo reboot
        elif ! systemctl --quiet is-active import; then
            if [ -e /run/reboot-required ] || needrestart -b -l -r l | grep -q ^NEEDRESTART-SVC; then echo reboot; fi
        fi
        ;;
    mail)
        [ ! -e /var/mail/owner ] || { sed -n 's/^Subject: //p' /var/mail/owner && rm /var/mail/owner; }
        ;;
    next-debian)
        # By hand, as Debian's release notes say. The owner sits at the terminal, and corrects the socket of PHP.
        sed -i 's/bookworm/trixie/' /etc/apt/sources.list
        apt-get -qq update
        apt-get -qq --no-install-recommends -o Dpkg::Options::=--force-confold dist-upgrade >/dev/null 2>&1
        sed -i 's/php8.2-fpm.sock/php-fpm.sock/' /etc/nginx/sites-available/default
        apt-get -qq autoremove >/dev/null 2>&1
        ;;
esac

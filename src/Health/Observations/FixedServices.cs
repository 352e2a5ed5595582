namespace NannyOrleans.Health.Observations;

/// <summary>The services that are never restarted one by one, so that only a restart of their machine ends their old code.</summary>
public static class FixedServices
{
    /// <summary>The patterns of <c>own_services</c> and <c>fixed_services</c> in <c>services.sh</c>.</summary>
    public const string Patterns = """
        nannyagent* nanny-* nannyorleans* qemu-guest-agent qemu-ga dbus* systemd-logind elogind user user-runtime-dir *getty* emergency
        rescue rc-local local gdm* greetd kdm lightdm lxdm nodm sddm slim wdm xdm xrdp* display-manager network* NetworkManager*
        systemd-networkd ModemManager wpa_supplicant* iwd hostapd ifup* net.* wicked* connman dhcpcd* dhclient* ppp* bluetooth bird* frr
        quagga keepalived openvswitch* ovs* firewalld nftables ufw usbguard openvpn* wg-quick wireguard* tailscale* zerotier* netbird*
        tinc* *swan* ipsec docker* containerd podman* crio k3s* k0s* rke2* kubelet snap.docker.* snap.lxd.* snap.microk8s.* lxc* lxd*
        incus* libvirt* virtlo*d virtqemud systemd-nspawn xendomains open-iscsi iscsid multipathd zfs-fuse bacula-* apt-daily*
        unattended-upgrades packagekit dnf-automatic* dnf5-automatic* cron-* cloud-init* cloud-config cloud-final corosync* pacemaker* sbd
        watchdog* pve* qmeventd spiceproxy proxmox-firewall ceph*
        """;

    private static readonly string[] All = Patterns.Split(' ', '\n');

    private static readonly string[] Local = ["dbus*", "systemd-logind", "elogind", "*getty*"];

    /// <summary>True for those of them that serve nothing on the network.</summary>
    public static bool IsLocal(string service) => ServiceNames.Match(service, Local);

    /// <summary>True for such a service, or an instance of one.</summary>
    public static bool Has(string service) => ServiceNames.Match(service, All);
}

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The running guests of one night, with their pending updates.</summary>
internal sealed class Estate(Site site)
{
    public Lab Lab => site.Lab;

    public string CertificateFile => $"{Lab.GetFolder(Guest.Proxy)}/upper/etc/ssl/certs/lan.pem";

    public async Task Start(NightPlan plan, Template template, ArchiveKey archiveKey, Build? build)
    {
        var mirror = Directory.CreateDirectory(site.Mirror).FullName;
        await File.WriteAllTextAsync($"{mirror}/index.html", "the internet\n");
        await new Archive(template, archiveKey).Publish(mirror, plan.Updates);
        await site.Create(template.Plan);
        foreach (var guest in Guest.All)
        {
            await template.CopyTo(Lab, guest);
            var key = await File.ReadAllBytesAsync(archiveKey.PublicKeyFile);
            await File.WriteAllBytesAsync($"{Lab.GetFolder(guest)}/upper/etc/apt/keyrings/mirror.gpg", key);
        }

        if (build is not null)
        {
            await Lab.AddLayer(Guest.Server, build.ServerLayer);
        }

        await SetUpProxmox();
        await (plan.Host?.Prepare(Lab) ?? Task.CompletedTask);

        // The proxies resolve their upstreams when they start.
        await Task.WhenAll(site.Boot(Guest.Server), site.Boot(Guest.Dns));
        await Task.WhenAll(Guest.All.Except([Guest.Server, Guest.Dns]).Select(site.Boot));
        await ApplyInGuests(plan);
    }

    /// <summary>Asks dpkg, Docker and Proxmox VE's task log what has become of a guest's updates.</summary>
    public async Task<GuestState> Inspect(Guest guest)
    {
        var listing = await Command.Try(Lab.BuildCommand(guest, Scripts.BuildCommand("list-updates.sh")));
        var names = listing.Output.Split('\n').Select(line => line.Split(' ')).ToLookup(words => words[0], words => words[^1]);
        return new([.. names["installed"]], [.. names["seen"]], Lab.CountTasks(guest, "vzrollback"), names.Contains("rebooted"))
        {
            Installations = [.. names["seen"]],
            UsesOutdatedLibraries = names.Contains("outdated"),
        };
    }

    private async Task SetUpProxmox()
    {
        await Lab.Configure(Guest.Dns, "startup", "order=1,up=10");
        var photos = Directory.CreateDirectory($"{Lab.NodeRoot}/mnt/bind/photos").FullName;
        await File.WriteAllTextAsync($"{photos}/index.html", "the owner's photos\n");
        await Lab.Configure(Guest.Files, "mp0", "/mnt/bind/photos,mp=/var/www/html");
    }

    private async Task ApplyInGuests(NightPlan plan)
    {
        if (plan.Updates.FirstOrDefault(update => update.Service == Service.Shop) is { } image)
        {
            const string Tags = "/var/lib/docker-registry/docker/registry/v2/repositories/shop/_manifests/tags";
            await site.RunShell(Guest.Home, $"cp {Tags}/{image.Breakage}/current/link {Tags}/latest/current/link");
        }

        if (plan.HasManualNatRules)
        {
            await site.RunShell(Guest.Gateway, "systemctl disable --now nftables && nft -f /etc/nftables.conf");
        }

        if (plan.HasManualService)
        {
            await site.RunShell(Guest.Files, "systemctl disable rsync");
        }
    }
}

/// <summary>What has become of a guest by the end of the night.</summary>
/// <param name="Installed">The night's updates that it has.</param>
/// <param name="Seen">The updates that it has had since its last rollback, whether or not they were reverted.</param>
/// <param name="Rollbacks">How often it was rolled back to a snapshot.</param>
/// <param name="HasRebooted">True if it has booted again during the night.</param>
internal sealed record GuestState(HashSet<string> Installed, HashSet<string> Seen, int Rollbacks, bool HasRebooted)
{
    /// <summary>The name of each of the night's updates, once for each time that it was installed.</summary>
    public IReadOnlyList<string> Installations { get; init; } = [];

    public bool UsesOutdatedLibraries { get; init; }

    public int CountInstallations(Update update) => Installations.Count(name => name == update.Package);

    public bool HasUndone(Update update) => !Installed.Contains(update.Package) && (Rollbacks > 0 || Seen.Contains(update.Package));
}

using NannyOrleans.Domain.Access;
using NannyOrleans.Readers;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Accounts;

/// <summary>Signing in at another provider by OpenID Connect. Section <c>Oidc</c>.</summary>
internal sealed class OidcOptions
{
    /// <summary>The address of a provider for the sign-in with OpenID Connect. It must be https, except on this machine.</summary>
    public string Authority { get; set; } = string.Empty;

    /// <summary>The id that this server has at the provider.</summary>
    public string ClientId { get; set; } = string.Empty;

    /// <summary>The secret of that id. It is empty for a public client, which PKCE protects alone.</summary>
    public string ClientSecret { get; set; } = string.Empty;

    /// <summary>
    /// The claim that has a person's groups. With it, the groups decide the roles at each sign-in, and roles that were granted here are
    /// removed. Without it, an administrator grants roles here.
    /// </summary>
    public string RoleClaim { get; set; } = string.Empty;

    /// <summary>
    /// The role of each group of that claim: <c>operator</c>, or <c>operator@c0123456789abcdef</c> for one cluster. <c>GET
    /// /api/clusters</c> has the clusters' ids.
    /// </summary>
    [Setting(SettingForm.Word)]
    public IReadOnlyDictionary<string, string> Roles { get; set; } = new Dictionary<string, string>();

    /// <summary>
    /// The same for groups with any name, as pairs separated by semicolons: <c>pve-admins=administrator; /it/night shift=viewer</c>.
    /// </summary>
    [Setting(SettingForm.Text)]
    public string GroupRoles { get; set; } = string.Empty;

    /// <summary>Scopes to request in addition to <c>openid</c> and <c>profile</c>, separated by spaces, such as <c>groups</c>.</summary>
    [Setting(SettingForm.Word)]
    public string Scopes { get; set; } = string.Empty;

    /// <summary>Where the provider is; null when there is none.</summary>
    public Uri? Provider { get; private set; }

    private List<(string Group, Grant Grant)> Grants { get; } = [];

    /// <summary>Reads the section.</summary>
    /// <exception cref="CannotStartException">A value can't be right.</exception>
    public static OidcOptions Read(IConfiguration configuration)
    {
        var oidc = Section.Read<OidcOptions>(configuration, "Oidc");
        oidc.Roles = oidc.Roles.ToDictionary(role => role.Key, role => role.Value.ToLowerInvariant());
        if (oidc.Authority.Length is 0)
        {
            return oidc;
        }

        if (!Uri.TryCreate(oidc.Authority, UriKind.Absolute, out var provider) || !(provider.Scheme == Uri.UriSchemeHttps || (provider.Scheme == Uri.UriSchemeHttp && provider.IsLoopback)))
        {
            throw Section.Wrong("Oidc:Authority", $"{Reading.Quote(oidc.Authority)} must be an address that begins with https://.");
        }

        if (oidc.ClientId.Length is 0)
        {
            throw Section.Wrong("Oidc:ClientId", "It is missing. Set it to the id that this server has at the provider.");
        }

        foreach (var (group, role) in oidc.Roles)
        {
            oidc.AddGrant($"Oidc:Roles:{group}", group, role);
        }

        foreach (var pair in oidc.GroupRoles.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            // The last one, because an LDAP name has its own.
            var equals = pair.LastIndexOf('=');
            if (equals < 1)
            {
                throw Section.Wrong("Oidc:GroupRoles", $"{Reading.Quote(pair)} must be GROUP=ROLE. Separate the pairs with semicolons.");
            }

            oidc.AddGrant("Oidc:GroupRoles", pair[..equals].TrimEnd(), pair[(equals + 1)..].Trim().ToLowerInvariant());
        }

        if (oidc.RoleClaim.Length is 0 && oidc.Grants.Count > 0)
        {
            throw Section.Wrong("Oidc:RoleClaim", "It is missing, but roles are set. Name the claim that has a user's groups.");
        }

        oidc.Provider = provider;
        return oidc;
    }

    /// <summary>What the provider's claim grants. A value that is in no mapping grants nothing.</summary>
    public IReadOnlyList<Grant> GrantsOf(IEnumerable<string> values) =>
        [.. values.SelectMany(value => Grants.Where(one => one.Group == value)).Select(one => one.Grant).Distinct()];

    private void AddGrant(string setting, string group, string role)
    {
        if (!Grant.TryParse(role, out var grant))
        {
            var roles = string.Join(", ", Grant.Roles);
            throw Section.Wrong(setting, $"{Reading.Quote(role)} must be one of {roles}, or with @ and a cluster's id.");
        }

        Grants.Add((group, grant));
    }
}

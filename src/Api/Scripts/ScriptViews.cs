using NannyOrleans.Contracts.Scripts;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Scripts;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Scripts;

/// <summary>Makes the answers about scripts.</summary>
internal static class ScriptViews
{
    /// <summary>A script of the catalogue.</summary>
    public static ScriptView Of(ScriptReference script, int size, ScriptKeys keys) => new(
        script.Name, false, Family(script.Name), null, script.Sha256, size, script.Signature!, keys.SignedBy, null, null);

    /// <summary>A script that an administrator added.</summary>
    public static ScriptView Of(CustomScript one) => new(
        one.Script.Name, true, one.OsId is null ? PlatformFamilies.Spell(one.Family) : null, one.OsVersion, one.Script.Sha256, one.Size, one.Script.Signature!, "server", one.CreatedBy, one.CreatedAt)
    {
        OsId = one.OsId,
    };

    private static string? Family(string name) =>
        Enum.GetValues<PlatformFamily>().Where(family => Domain.Sources.Packages.ScriptOf(family) == name)
            .Select(PlatformFamilies.Spell).FirstOrDefault();
}

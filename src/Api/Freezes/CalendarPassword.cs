using NannyOrleans.Domain.Schedules;
using NannyOrleans.Silo.Audit;

namespace NannyOrleans.Api.Freezes;

/// <summary>Encrypts the user and password in a calendar's address.</summary>
internal static class CalendarPassword
{
    /// <summary>Gives the freeze as it is stored: its <see cref="Freeze.Url"/> has no user and no password.</summary>
    public static Freeze Sealed(this Freeze freeze, SecretBox secrets)
    {
        if (freeze.Url is not { UserInfo.Length: > 0 } url)
        {
            return freeze;
        }

        // The whole address is sealed, so that a changed database can't send the password to another host.
        return freeze with { Url = CalendarAddress.WithoutUser(url), SealedUrl = secrets.Seal(url.OriginalString) };
    }

    /// <summary>Gives the freeze with its whole address. It keeps <see cref="Freeze.SealedUrl"/> if that can't be decrypted.</summary>
    public static Freeze Opened(this Freeze freeze, SecretBox secrets)
    {
        if (freeze.SealedUrl is null || secrets.Open(freeze.SealedUrl) is not { } whole)
        {
            return freeze;
        }

        return freeze with { Url = new Uri(whole), SealedUrl = null };
    }
}

using Microsoft.Extensions.Options;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;
using NannyOrleans.Silo.Signing;

namespace NannyOrleans.Api.Hosting;

/// <summary>The verb <c>authority</c>: prints the server's own certificate authority, or its fingerprint. It makes none.</summary>
internal static class AuthorityVerb
{
    private const string Verb = "authority";

    /// <summary>Whether the arguments are it.</summary>
    public static bool Is(string[] args) => args is [Verb, ..];

    /// <summary>Does it, with the settings that the server itself would have.</summary>
    /// <returns>The process's exit code: 0 when it is printed, 1 when there is none, 2 for wrong arguments.</returns>
    public static int Run(string[] args)
    {
        if (args is not ([_] or [_, "--fingerprint"]))
        {
            Console.Error.WriteLine($"usage: nanny-api {Verb} [--fingerprint]\nPrints the server's own CA in PEM.");
            return args is [_, "--help" or "-h"] ? 0 : 2;
        }

        try
        {
            var path = ServerSettings.ForCommand().PathOf(HttpsFiles.Authority);
            if (!File.Exists(path))
            {
                throw new CannotStartException(
                    $"{path} is missing. The server makes it when NANNY_urls has an https:// address and no certificate is set.");
            }

            var authority = OwnAuthority.Open(path);
            Console.Out.Write(args.Length is 1 ? authority.Pem : $"{authority.Fingerprint}\n");
            return 0;
        }
        catch (Exception failure) when (failure is CannotStartException or OptionsValidationException)
        {
            Console.Error.WriteLine($"nanny-api: {failure.Message}");
            return 1;
        }
    }
}

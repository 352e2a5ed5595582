namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A new version of a package or image, which is pending in some guests when the night begins.</summary>
/// <param name="Package">Its name.</param>
/// <param name="Guests">The guests whose archives have it.</param>
/// <param name="Service">The service that it is meant for; null for a good update of a shared package.</param>
/// <param name="Breakage">What it does to that service.</param>
internal sealed record Update(string Package, IReadOnlyList<Guest> Guests, Service? Service = null, Breakage Breakage = Breakage.None)
{
    public bool IsSecurity { get; init; }

    /// <summary>The seconds before a late fault shows, or that a slow restart takes.</summary>
    public int Delay { get; init; }

    public bool IsBad => Breakage is not (Breakage.None or Breakage.RestartsSlowly);

    public static Update Create(Service service, Breakage breakage = Breakage.None) =>
        new(service.Package, [service.Guest], service, breakage);

    public override string ToString()
    {
        var text = $"{Package} in {(Guests.Count == Guest.All.Count ? "all guests" : string.Join(" ", Guests))}";
        if (Breakage is Breakage.None)
        {
            return text;
        }

        var victim = Service!.Package == Package ? "" : $" of {Service.Unit}";
        return $"{text} ({Breakage}{victim}{(Delay > 0 ? $", {Delay} s" : "")})";
    }
}

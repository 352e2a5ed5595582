namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A nightly job of the owner's, which happens to start while its guest is installing packages.</summary>
/// <param name="Guest">The guest that it runs in.</param>
/// <param name="Stops">The service that it stops for a cold backup; null for the job that moves a finished download.</param>
internal sealed record OwnersJob(Guest Guest, Service? Stops)
{
    /// <summary>Builds the command for one step of <c>owners-job.sh</c>.</summary>
    public string[] BuildCommand(Lab lab, string step)
    {
        var service = Stops == Service.Shop ? "shop-shop-1" : Stops?.Unit;
        return lab.BuildCommand(Guest, Scripts.BuildCommand("owners-job.sh", step, service ?? ""));
    }

    public override string ToString() => Stops is null ? $"a download in {Guest}" : $"a cold backup of {Stops.Package} in {Guest}";
}

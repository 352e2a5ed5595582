using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Grains.Exceptions;

namespace NannyOrleans.Grains.PackageHolds;

/// <summary>Reading the exceptions where operations start.</summary>
public static class HoldLookup
{
    /// <summary>
    /// The exceptions that hold for a target. When they can't be read this throws: what a person has put a brake on is not upgraded because
    /// nobody could look.
    /// </summary>
    public static Task<IReadOnlyList<ExceptionRecord>> HoldsFor(this IGrainFactory grains, ExceptionTarget target) =>
        grains.GetGrain<IPackageExceptionsGrain>(0).For(target);
}

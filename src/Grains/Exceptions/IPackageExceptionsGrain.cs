using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Exceptions;

/// <summary>All package exceptions. There is one, key 0: they are few, and one place answers for all targets.</summary>
/// <remarks>Every call carries this name and namespace, so they stay as released.</remarks>
[GrainInterfaceType("package-exceptions")]
public interface IPackageExceptionsGrain : IGrainWithIntegerKey
{
    /// <summary>Adds one; stored when this returns. The same id again changes nothing.</summary>
    [Alias("Add")]
    Task<Outcome<ExceptionRecord>> Add(ExceptionRecord added);

    /// <summary>Changes one; stored when this returns.</summary>
    /// <returns>The exception as it is now; a refusal <see cref="HoldRules.Unknown"/> when there is none of this id.</returns>
    [Alias("Change")]
    Task<Outcome<ExceptionRecord>> Change(ExceptionId id, PackageExceptionChange change);

    /// <summary>Takes one back; stored when this returns.</summary>
    /// <returns>The exception as it was; null when there is none of this id.</returns>
    [Alias("Remove")]
    Task<ExceptionRecord?> Remove(ExceptionId id);

    /// <inheritdoc cref="RollbackHolds.Release"/>
    [Alias("Release")]
    Task Release(OperationRecord check);

    /// <summary>Takes its part of a <see cref="SettingsMove"/>. Idempotent.</summary>
    [Alias("MoveSettings")]
    Task<Refusal?> MoveSettings(SettingsMove move);

    /// <summary>Takes its part of a <see cref="SettingsDrop"/>. Idempotent.</summary>
    [Alias("DropSettings")]
    Task DropSettings(SettingsDrop drop);

    /// <summary>All there are, the oldest first; also those that expired lately.</summary>
    [Alias("All")]
    Task<IReadOnlyList<ExceptionRecord>> All();

    /// <summary>Those that hold for a target now.</summary>
    [Alias("For")]
    Task<IReadOnlyList<ExceptionRecord>> For(ExceptionTarget target);
}

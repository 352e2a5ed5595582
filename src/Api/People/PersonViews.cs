using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.People;
using NannyOrleans.Domain.Access;

namespace NannyOrleans.Api.People;

/// <summary>Makes the answers about accounts.</summary>
internal static class PersonViews
{
    /// <summary>The view of an account.</summary>
    public static PersonView Of(Person person, IReadOnlyList<Grant> grants, string? password = null) =>
        new(person.Id, person.UserName!, [.. grants.Select(RoleView.Of)], PersonAccess.IsDisabled(person), person.TwoFactorEnabled, password);
}

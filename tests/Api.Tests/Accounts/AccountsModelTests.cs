using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Accounts;

namespace NannyOrleans.Api.Tests.Accounts;

/// <summary>A change of the accounts' tables needs a migration for each database. A server does not check that at its start.</summary>
public sealed class AccountsModelTests
{
    [Fact]
    public void The_model_is_what_the_migrations_make()
    {
        using var sqlite = new AccountsDbAtDesignTime().CreateDbContext([]);
        using var postgres = new PostgresAccountsDbAtDesignTime().CreateDbContext([]);

        Assert.False(sqlite.Database.HasPendingModelChanges());
        Assert.False(postgres.Database.HasPendingModelChanges());
    }
}

using NannyOrleans.Api;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Hosting;
using NannyOrleans.Api.Scripts;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Audit;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Silo.Signing;

if (args is [ScriptExport.Verb, var directory])
{
    return ScriptExport.Write(directory);
}

if (BackupVerbs.Is(args))
{
    return await BackupVerbs.Run(args);
}

if (args is [PostgresMoveVerb.Verb, ..])
{
    return await PostgresMoveVerb.Run(args);
}

if (KeyRotationVerb.Is(args))
{
    return await KeyRotationVerb.Run(args);
}

if (AuthorityVerb.Is(args))
{
    return AuthorityVerb.Run(args);
}

if (AuditVerbs.Is(args))
{
    return await AuditVerbs.Run(args);
}

if (PasswordResetVerb.Is(args))
{
    return await PasswordResetVerb.Run(args);
}

SmallMemory.RestartIfNeeded();
return await ServerProcess.Run(args, () => ApiHost.Build(args));

using NannyOrleans.Contracts.Config;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Api.Config;

/// <summary>Words the steps of a document for the audit log.</summary>
internal static class AuditedSteps
{
    /// <summary>The changed fields on one line.</summary>
    public static string InWords(IEnumerable<ConfigField> fields) =>
        string.Join("; ", fields.Select(field => $"{field.Field}: {field.Before ?? "not set"} -> {field.After ?? "not set"}"));

    /// <summary>Has the audit log take digests for the texts of probes and templates. The shown difference keeps them.</summary>
    public static Step WithDigests(this Step step, Thing? before, Thing? after)
    {
        var digested = Fields
            .Difference(AuditTexts.WithDigests(before?.Fields)?.AsObject(), AuditTexts.WithDigests(after?.Fields)?.AsObject())
            .ExceptBy(Fields.Secrets, field => field.Field)
            .ToDictionary(field => field.Field);
        return step with { AuditDetail = InWords(step.Change.Fields.Select(field => digested.GetValueOrDefault(field.Field, field))) };
    }
}

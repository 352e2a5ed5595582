using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Config;

/// <summary>One kind of settings in a document. It has no rules of its own: it asks the code of the kind's routes.</summary>
internal abstract class Section(Draft draft)
{
    /// <summary>Its key in the document.</summary>
    public abstract string Name { get; }

    /// <summary>What one of its things is called.</summary>
    public abstract string Kind { get; }

    /// <summary>The permission, on all clusters, without which nothing of it is shown.</summary>
    public virtual Permissions ReadWith => Permissions.None;

    /// <summary>The most of its things; null where entries may be passed over, so that their number says nothing.</summary>
    public virtual int? Most => null;

    /// <summary>The fields that choose machines. One that is there and empty must not make an entry reach more.</summary>
    public virtual string[] Choices => [];

    /// <summary>The other fields that mean "all" when they are empty. One that is stored must not be emptied.</summary>
    public virtual string[] Bounds => [];

    public bool MayRead => Who.Rights.Everywhere.HasFlag(ReadWith);

    /// <summary>The fields that an entry may have.</summary>
    protected abstract Dictionary<string, Type> Shape { get; }

    protected Draft Draft => draft;

    protected Requester Who => draft.Who;

    /// <summary>The stored things that the caller sees.</summary>
    public abstract Task<List<Thing>> Stored();

    /// <summary>The stored things as entries, sorted.</summary>
    public async Task<IEnumerable<JsonObject>> Export()
    {
        var things = await Stored();
        return things.OrderBy(thing => thing.Fields.ContainsKey("machine"))
            .ThenBy(thing => thing.Name, StringComparer.Ordinal)
            .ThenBy(thing => thing.Fields.ToJsonString(), StringComparer.Ordinal)
            .Select(thing => thing.Fields);
    }

    /// <summary>An entry's fields with their types; null when it has none.</summary>
    public virtual JsonObject? Read(Shapes shapes, JsonNode? entry, string path) => shapes.Read(entry, Shape, path);

    /// <summary>Gives each entry the key of its thing. One that gets none has an error.</summary>
    public virtual Task Identify(IReadOnlyList<Entry> entries)
    {
        foreach (var entry in entries)
        {
            entry.Key = entry.Text("name");
            if (entry.Key is null)
            {
                entry.Errors["name"] = [$"It is missing. Give the {Kind} a name."];
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Judges an entry and puts it into the draft. Null when it changes nothing, or has errors.</summary>
    /// <param name="entry">The entry, which takes the errors.</param>
    /// <param name="before">The stored thing of its key; null when there is none that the caller sees.</param>
    public abstract Task<Step?> Put(Entry entry, Thing? before);

    /// <summary>The machines that a thing is for; null where there is no such thing, or its kind selects none.</summary>
    public virtual MachineSelection? SelectionOf(string name, Stores stores) => null;

    /// <summary>Puts something into the draft for a new thing that has errors, so that what names it has none of its own.</summary>
    public virtual void StandIn(string key)
    {
    }

    /// <summary>True when the file is too old to have such a thing at all, so that pruning leaves it alone.</summary>
    public virtual bool IsNewerThanFile(Thing thing) => !draft.File.Knows(Name);

    /// <summary>Names what the file would need in order to change such a thing.</summary>
    public virtual string NameLineToChange(Thing thing) => $"to change it, add an entry for it under '{Name}:'";

    /// <summary>True when a schedule that outlasts the pruning would run unprotected or unreported without this thing.</summary>
    public virtual bool ServesKeptSchedule(Thing thing) => false;

    /// <summary>The fields that outlast the pruning of a thing, because the file is too old to know them.</summary>
    public virtual IEnumerable<string> ListKeptFields(Thing thing) => [];

    /// <summary>Judges the removal of a thing, and takes it out of the draft.</summary>
    /// <param name="thing">The thing.</param>
    /// <param name="errors">Takes the errors.</param>
    public abstract Step? Remove(Thing thing, Entry errors);

    /// <summary>The step from one form of a thing to another; null when they are the same.</summary>
    protected Step? Change(Thing? before, Thing after, string audited, Func<Task<Refusal?>> write, params ConfigField?[] secrets)
    {
        var fields = Fields.Difference(before?.Fields, after.Fields).Where(IsShown).Concat(secrets.OfType<ConfigField>()).ToArray();
        if (before is not null && fields is [])
        {
            return null;
        }

        return new(new(before is null ? "add" : "change", Kind, after.Name, fields), audited, after.Key, write);
    }

    /// <summary>The step that removes a thing.</summary>
    protected Step Removal(Thing thing, string audited, Func<Task<Refusal?>> write) =>
        new(new("remove", Kind, thing.Name, [.. Fields.Difference(thing.Fields, null).Where(IsShown)]), audited, thing.Key, write);

    /// <summary>The fields of a type, after those that name an entry.</summary>
    protected static Dictionary<string, Type> ShapeOf<T>(params string[] naming) =>
        naming.Select(name => KeyValuePair.Create(name, typeof(string))).UnionBy(Shapes.Of(typeof(T)), field => field.Key).ToDictionary();

    /// <summary>Clusters by name, where that says which.</summary>
    protected string[] ClusterNames(IEnumerable<string?>? ids) => [.. (ids ?? []).OfType<string>().Select(draft.Names.Cluster)];

    private static bool IsShown(ConfigField field) =>
        field.Field is not ("name" or "scope" or "machine" or "cluster") && !Fields.Secrets.Contains(field.Field);
}

/// <summary>A thing that is stored, or would be.</summary>
/// <param name="Key">Tells it from the others of its section.</param>
/// <param name="Name">What people call it.</param>
/// <param name="Fields">Its entry in an export.</param>
internal sealed record Thing(string Key, string Name, JsonObject Fields)
{
    /// <summary>A thing that is called by its key.</summary>
    public Thing(string name, JsonObject fields)
        : this(name, name, fields)
    {
    }

    /// <summary>A machine as people call it, from the fields <c>machine</c> and <c>cluster</c>.</summary>
    public static string MachineOf(JsonObject fields) =>
        fields["cluster"] is { } cluster ? $"{fields["machine"]} in {cluster}" : $"{fields["machine"]}";
}

/// <summary>One write.</summary>
/// <param name="Change">What it changes.</param>
/// <param name="AuditAction">The action in the audit log, which is that of the single route.</param>
/// <param name="AuditTarget">The target in the audit log.</param>
/// <param name="Write">Stores it.</param>
internal sealed record Step(ConfigChange Change, string AuditAction, string AuditTarget, Func<Task<Refusal?>> Write)
{
    /// <summary>What the audit log says in the place of the changed fields, where those may have passwords in them.</summary>
    public string? AuditDetail { get; init; }

    /// <summary>The JSON pointer of its entry; null for a removal.</summary>
    public string? Path { get; init; }
}

/// <summary>One entry of a document, and what was found about it.</summary>
/// <param name="path">Its JSON pointer.</param>
/// <param name="fields">Its fields.</param>
internal sealed class Entry(string path, JsonObject fields)
{
    /// <summary>The key of errors that are about no single field.</summary>
    public const string Whole = "";

    public string Path => path;

    public JsonObject Fields => fields;

    /// <summary>The key of its thing; null when it has none.</summary>
    public string? Key { get; set; }

    /// <summary>What is wrong, by field, as the routes say it.</summary>
    public Dictionary<string, string[]> Errors { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>A warning that is given only when the entry changes something.</summary>
    public string? WarningOfChange { get; set; }

    public bool IsWrong => Errors.Count > 0;

    /// <summary>True when it was refused because there are too many of something.</summary>
    public bool IsOneTooMany { get; private set; }

    /// <summary>A field's text without spaces around it; null when it is missing.</summary>
    public string? Text(string field) => fields[field]?.ToString().Trim();

    /// <summary>Its fields as a request. Those that the type does not have are passed over.</summary>
    public T As<T>() => fields.Deserialize<T>(Config.Fields.Json)!;

    /// <summary>Notes what was said of its change, and gives the next settings. False when the entry is wrong.</summary>
    public bool Passes<T>(Judged<T> judged, [NotNullWhen(true)] out T? next)
        where T : class
    {
        next = judged.Next;
        if (IsRefused(judged.Problem) || IsWrong || next is null)
        {
            return false;
        }

        Warnings.AddRange(judged.Warnings);
        return true;
    }

    /// <inheritdoc cref="IsRefused(ProblemHttpResult?)"/>
    public bool IsRefused(Refusal? refusal) => IsRefused(refusal.ToResult());

    /// <summary>Notes a refusal, at the field that its message begins with if there is one. True when there is a refusal.</summary>
    public bool IsRefused(ProblemHttpResult? problem)
    {
        if (problem?.ProblemDetails.Detail is not { } message)
        {
            return false;
        }

        IsOneTooMany |= $"{problem.ProblemDetails.Extensions["code"]}".StartsWith("too-many", StringComparison.Ordinal);
        if (message.Split(": ", 2) is [var field, [var first, .. var rest]] && fields.ContainsKey(field))
        {
            Errors[field] = [char.ToUpperInvariant(first) + rest];
        }
        else
        {
            Errors[Whole] = [message];
        }

        return true;
    }
}

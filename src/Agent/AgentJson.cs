using System.Text.Json.Serialization;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Drains;
using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Session;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent;

/// <summary>The JSON of the agent's own files and of the token endpoint's answers.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(Credentials))]
[JsonSerializable(typeof(DeviceAnswer))]
[JsonSerializable(typeof(TokenAnswer))]
[JsonSerializable(typeof(ReceivedJob))]
[JsonSerializable(typeof(JobStart))]
[JsonSerializable(typeof(JobEnd))]
[JsonSerializable(typeof(JobReported))]
[JsonSerializable(typeof(StepProgress))]
[JsonSerializable(typeof(Obstacle[]))]
[JsonSerializable(typeof(ServerContact))]
[JsonSerializable(typeof(TrackedBackup))]
[JsonSerializable(typeof(FailedServices))]
[JsonSerializable(typeof(StopFindings))]
[JsonSerializable(typeof(IsolationPlan))]
[JsonSerializable(typeof(DrainRecord))]
internal sealed partial class AgentJson : JsonSerializerContext;

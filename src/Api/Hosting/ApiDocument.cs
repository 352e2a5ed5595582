using System.ComponentModel;
using System.Reflection;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Agents;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Api.Hosting;

/// <summary>The OpenAPI document: what ASP.NET Core reads from the endpoints, and what it can't read there.</summary>
internal static class ApiDocument
{
    private const string Bearer = "bearer";

    // Generated clients name their classes after the schemas, so a schema keeps its name when its type is renamed.
    private static readonly Dictionary<string, string> ReleasedNames = new()
    {
        [nameof(NodeWork)] = "WorkKind",
        [nameof(WorkKind)] = "TaskWork",
        [nameof(Finding)] = "Hole",
        [nameof(FindingCounts)] = "HoleCounts",
        [nameof(FindingState)] = "HoleState",
        [nameof(FindingTotals)] = "HoleTotals",
        [nameof(FleetFindings)] = "FleetHoles",
        [nameof(AppliedHold)] = "PackageExceptionApplied",
        [nameof(HoldRequest)] = "ExceptionRequest",
        [nameof(HoldView)] = "ExceptionView",
        [nameof(RebootForecast)] = "RestartForecast",
        [nameof(RebootOutlook)] = "RestartOutlook",
        [nameof(MachineStatus)] = "Standing",
        [nameof(UpdateWatch)] = "Aftercare",
        [nameof(VulnerabilityName)] = "HoleName",
    };

    public static void AddApiDocument(this IServiceCollection services) => services.AddOpenApi(document => document
        .KeepReleasedVersion()
        .KeepReleasedNames()
        .AddSchemaTransformer<AgentRowSchema>()
        .AddSchemaTransformer<WireSchema>()
        .AddSchemaTransformer(AddCode)
        .AddSchemaTransformer(KeepTimeFormat)
        .AddSchemaTransformer(KeepComputedFieldsNullable)
        .AddOperationTransformer(DescribeParameters)
        .AddOperationTransformer(DropUntypedAnswers)
        .AddOperationTransformer(AddProblem)
        .AddOperationTransformer(AskForJson)
        .AddOperationTransformer(NamePermission)
        .AddDocumentTransformer(Introduce));

    // ASP.NET Core's default is 3.2, which a generator that was set up for 3.1 may refuse.
    private static OpenApiOptions KeepReleasedVersion(this OpenApiOptions document)
    {
        document.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
        return document;
    }

    private static OpenApiOptions KeepReleasedNames(this OpenApiOptions document)
    {
        document.CreateSchemaReferenceId = type =>
        {
            var name = OpenApiOptions.CreateDefaultSchemaReferenceId(type);
            return name is null ? null : ReleasedNames.GetValueOrDefault(name, name);
        };
        return document;
    }

    private static Task AddCode(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellation)
    {
        if (context.JsonTypeInfo.Type.IsAssignableTo(typeof(ProblemDetails)))
        {
            schema.Properties!["code"] = new OpenApiSchema
            {
                Type = JsonSchemaType.String,
                Description = "What went wrong, for programs. Codes do not change.",
            };
        }

        return Task.CompletedTask;
    }

    // Requests read it as a text, so that 4h works too. Generated clients have it as a time, and must keep that type.
    private static Task KeepTimeFormat(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellation)
    {
        if (context.JsonPropertyInfo?.Name is "window_end")
        {
            schema.Format = "date-time";
        }

        return Task.CompletedTask;
    }

    // The released documents call a property without a setter nullable, and generated clients must keep that type.
    private static Task KeepComputedFieldsNullable(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken _)
    {
        var property = context.JsonPropertyInfo;
        var isComputed = property is not null && property.Set is null && property.IsSetNullable;
        if (isComputed && (schema.Type is JsonSchemaType.String or JsonSchemaType.Array))
        {
            schema.Type |= JsonSchemaType.Null;
        }

        return Task.CompletedTask;
    }

    // ASP.NET Core prefers a property's XML comment, which is written for us. Its Description is written for the API's users.
    private static Task DescribeParameters(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken _)
    {
        foreach (var declared in context.Description.ParameterDescriptions)
        {
            var source = (declared.ParameterDescriptor as IParameterInfoParameterDescriptor)?.ParameterInfo;
            if (source?.Member is PropertyInfo property && property.GetCustomAttribute<DescriptionAttribute>() is { } attribute)
            {
                operation.Parameters?.FirstOrDefault(parameter => parameter.Name == declared.Name)?.Description = attribute.Description;
            }
        }

        return Task.CompletedTask;
    }

    // An endpoint that returns an object names its type with Produces. ASP.NET Core lists both, so a client would lose that type.
    private static Task DropUntypedAnswers(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken _)
    {
        var contents = operation.Responses!.Values.SelectMany(response => response.Content?.Values ?? []);
        foreach (var content in contents.OfType<OpenApiMediaType>())
        {
            var typed = content.Schema?.AnyOf?.Where(schema => schema is OpenApiSchemaReference || schema.Type is not null).ToArray();
            if (content.Schema is not OpenApiSchemaReference && typed?.Length == 1)
            {
                content.Schema = typed[0];
            }
        }

        return Task.CompletedTask;
    }

    private static Task AddProblem(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellation)
    {
        var problem = new OpenApiMediaType { Schema = new OpenApiSchemaReference(nameof(ProblemDetails), context.Document) };
        operation.Responses!["default"] = new OpenApiResponse
        {
            Description = "Why it was not done.",
            Content = new Dictionary<string, IOpenApiMediaType> { ["application/problem+json"] = problem },
        };
        return Task.CompletedTask;
    }

    // Bodies are read whatever their type says, for the sake of curl. A program that was told "anything" would not know what to send.
    private static Task AskForJson(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellation)
    {
        operation.RequestBody?.Content?.Remove("*/*");
        operation.RequestBody?.Description = null; // the generator has that of another parameter there; what a body is, its schema says
        return Task.CompletedTask;
    }

    private static Task NamePermission(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken _)
    {
        var permission = Policies.InWords(context.Description.ActionDescriptor.EndpointMetadata);
        operation.AddExtension("x-permission", new JsonNodeExtension(permission));
        return Task.CompletedTask;
    }

    private static Task Introduce(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken cancellation)
    {
        document.Info.Title = "NannyOrleans";
        document.AddComponent(Bearer, new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = Bearer,
            Description = "A token of a person or a program.",
        });
        document.Security = [new() { [new OpenApiSecuritySchemeReference(Bearer, document)] = [] }];
        return Task.CompletedTask;
    }
}

using Microsoft.OpenApi;

namespace NannyOrleans.Api.Http;

/// <summary>What the OpenAPI document can't read from an endpoint's signature.</summary>
internal static class SeveralAnswers
{
    /// <summary>
    /// Says that an endpoint answers a status with one of several views that others answer, too: the generator takes the last alone.
    /// </summary>
    public static TBuilder AnswersOneOf<TBuilder>(this TBuilder endpoint, int status, params Type[] views)
        where TBuilder : IEndpointConventionBuilder => endpoint.AddOpenApiOperationTransformer((operation, context, cancellation) =>
        {
            var schema = new OpenApiSchema { OneOf = [.. views.Select(view => new OpenApiSchemaReference(view.Name, context.Document))] };
            operation.Responses![$"{status}"].Content!["application/json"] = new OpenApiMediaType { Schema = schema };
            return Task.CompletedTask;
        });
}

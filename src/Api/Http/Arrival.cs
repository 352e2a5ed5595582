namespace NannyOrleans.Api.Http;

/// <summary>A feature of a request that another machine has sent without encryption, and not through a trusted proxy.</summary>
internal sealed class ByPlainPort;

/// <summary>A feature of a connection on which the server has shown the certificate of its own authority.</summary>
internal sealed class WithOwnCertificate;

using System.Text.Json.Serialization;

namespace Predastore.Http.Admin;

/// <summary>The response body of a failed action.</summary>
/// <param name="Error">The error kind, such as <c>notfound</c>.</param>
/// <param name="Message">A one-line description.</param>
public sealed record AdminError(string Error, string Message);

/// <summary>The JSON form of <see cref="AdminError"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AdminError))]
public sealed partial class AdminErrorJson : JsonSerializerContext;

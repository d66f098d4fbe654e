using System.Text.Json.Serialization;

namespace Predastore.Http.Console;

/// <summary>What the page has to know before anybody signs in.</summary>
/// <param name="Region">Region of the cluster.</param>
/// <param name="Endpoint">Where S3 listens, for links that others open.</param>
internal sealed record ConsoleSettings(string Region, string Endpoint);

/// <summary>Who signed a request.</summary>
/// <param name="User">Null for the root of an account and for a role.</param>
/// <param name="IsAdmin">True if the key manages the cluster.</param>
internal sealed record ConsoleCaller(string Arn, string Account, string? User, bool IsAdmin);

/// <summary>Asks which of some actions the caller is certain to be refused.</summary>
/// <param name="Resource">An ARN.</param>
/// <param name="IsPrefix">True to ask about all resources whose ARNs begin so.</param>
internal sealed record RightsQuestion(IReadOnlyList<string> Actions, string Resource, bool IsPrefix = false);

/// <summary>Asks which folders of a bucket the caller may list.</summary>
internal sealed record FoldersQuestion(string Bucket);

/// <summary>Asks what is wrong with a policy.</summary>
/// <param name="Bucket">The bucket that it is for; null for a policy of users and groups.</param>
internal sealed record PolicyQuestion(string Text, string? Bucket = null);

/// <summary>Something that is wrong with a policy.</summary>
/// <param name="IsError">False if the policy can be saved all the same.</param>
internal sealed record PolicyProblem(int Line, int Column, string Message, bool IsError);

/// <summary>The JSON form, made without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ConsoleSettings))]
[JsonSerializable(typeof(ConsoleCaller))]
[JsonSerializable(typeof(RightsQuestion))]
[JsonSerializable(typeof(FoldersQuestion))]
[JsonSerializable(typeof(PolicyQuestion))]
[JsonSerializable(typeof(PolicyProblem[]))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class ConsoleJson : JsonSerializerContext;

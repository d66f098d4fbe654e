using System.Text.Json.Serialization;
using Predastore.Http.Admin.Exposure;

namespace Predastore.Http.Console;

/// <summary>What the page has to know before anybody signs in.</summary>
/// <param name="Region">Region of the cluster.</param>
/// <param name="Endpoint">Where S3 listens, for links that others open.</param>
/// <param name="HasCa">True if clients need the cluster's own CA, which <c>ca.pem</c> has.</param>
internal sealed record ConsoleSettings(string Region, string Endpoint, bool HasCa);

/// <summary>A provider that people can sign in with.</summary>
internal sealed record SignInOffer(string Arn, string Name);

/// <summary>Whether people can sign in with the password of an LDAP directory.</summary>
internal sealed record DirectoryOffer(bool Configured);

/// <summary>A step of a sign-in. Only the last one has more than the provider's ARN.</summary>
internal sealed record SignInStep(string Provider, string Code = "", string Verifier = "", string Redirect = "");

/// <summary>Where the browser goes, and what it asks for.</summary>
internal sealed record SignInStart(string Url, string Client, string Scope);

/// <summary>The ID token, and the roles that trust it.</summary>
internal sealed record SignInEnd(string Token, IReadOnlyList<SignInRole> Roles);

/// <summary>A role, with the longest time of its sessions.</summary>
internal sealed record SignInRole(string Arn, string Name, uint Seconds);

internal sealed record SignInRefusal(string Error, string Message);

/// <summary>Asks which of some buckets of the caller's account let everybody in.</summary>
internal sealed record PublicQuestion(IReadOnlyList<string> Buckets);

/// <summary>Asks what everybody can reach in some buckets of the caller's account, and why.</summary>
/// <param name="Deep">True to read the ACLs of more objects, of one bucket.</param>
/// <param name="After">Continues a deep scan.</param>
internal sealed record ExposureQuestion(IReadOnlyList<string> Buckets, bool Deep = false, ScanCursor? After = null);

/// <param name="Access">public, private or unknown.</param>
/// <param name="Next">Null unless the access is unknown only because more object ACLs remain to be read.</param>
internal sealed record ExposureAnswer(string Name, string Access, IReadOnlyList<string> Reasons, ScanCursor? Next);

/// <summary>Who signed a request.</summary>
/// <param name="User">Null for the root of an account and for a role.</param>
/// <param name="IsAdmin">True for the root key.</param>
/// <param name="Name">The person, for the menu.</param>
/// <param name="Routes">The admin routes that the caller may use.</param>
/// <param name="IsTeam">True if a policy of the caller grants <c>rewind:Restore</c> on some bucket.</param>
/// <param name="CorsOrigins">The origins whose pages may use buckets without CORS rules.</param>
internal sealed record ConsoleCaller(
    string Arn, string Account, string? User, bool IsAdmin, string Name, IReadOnlyList<string> Routes, bool IsTeam,
    IReadOnlyList<string> CorsOrigins);

/// <summary>The access key that a user name and a secret key belong to.</summary>
internal sealed record KeyAnswer(string Id);

/// <summary>Asks what <c>rewind:Restore</c> lets the caller do in a bucket.</summary>
internal sealed record RestoreQuestion(string Bucket, string Prefix = "");

/// <param name="Refusal">Why the caller may not restore the whole prefix.</param>
internal sealed record RestoreAnswer(bool MayRestore, string? Refusal = null);

/// <summary>Asks which of some actions the caller is certain to be refused.</summary>
/// <param name="Resource">An ARN.</param>
/// <param name="IsPrefix">True to ask about all resources whose ARNs begin so.</param>
internal sealed record RightsQuestion(IReadOnlyList<string> Actions, string Resource, bool IsPrefix = false);

/// <summary>Asks which folders of a bucket the caller may list.</summary>
internal sealed record FoldersQuestion(string Bucket);

/// <summary>Under which name can the caller read this bucket as it was at that time?</summary>
internal sealed record AliasQuestion(string Bucket, DateTimeOffset At);

/// <summary>Null if the bucket does not exist, or the caller is certain to lack <c>rewind:Read</c> in all of it.</summary>
internal sealed record AliasAnswer(string? Alias);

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
[JsonSerializable(typeof(SignInOffer[]))]
[JsonSerializable(typeof(DirectoryOffer))]
[JsonSerializable(typeof(SignInStep))]
[JsonSerializable(typeof(SignInStart))]
[JsonSerializable(typeof(SignInEnd))]
[JsonSerializable(typeof(SignInRefusal))]
[JsonSerializable(typeof(PublicQuestion))]
[JsonSerializable(typeof(ExposureQuestion))]
[JsonSerializable(typeof(ExposureAnswer[]))]
[JsonSerializable(typeof(ConsoleCaller))]
[JsonSerializable(typeof(KeyAnswer))]
[JsonSerializable(typeof(RestoreQuestion))]
[JsonSerializable(typeof(RestoreAnswer))]
[JsonSerializable(typeof(RightsQuestion))]
[JsonSerializable(typeof(FoldersQuestion))]
[JsonSerializable(typeof(AliasQuestion))]
[JsonSerializable(typeof(AliasAnswer))]
[JsonSerializable(typeof(PolicyQuestion))]
[JsonSerializable(typeof(PolicyProblem[]))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class ConsoleJson : JsonSerializerContext;

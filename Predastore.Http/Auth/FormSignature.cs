using Predastore.Http.Protocol;
using Predastore.Http.Protocol.Forms;

namespace Predastore.Http.Auth;

/// <summary>The signature of a form. It covers the policy, in base64 as the form has it.</summary>
/// <param name="KeyId">Id of the access key.</param>
/// <param name="Policy">What is signed.</param>
/// <param name="Signature">The signature.</param>
/// <param name="Scope">Null for a signature of version 2.</param>
/// <param name="Token">Token of a session; null for none.</param>
internal sealed record FormSignature(string KeyId, string Policy, string Signature, CredentialScope? Scope, string? Token)
{
    private const string Algorithm = "X-Amz-Algorithm";
    private const string Credential = "X-Amz-Credential";
    private const string Date = "X-Amz-Date";
    private const string Signature4 = "X-Amz-Signature";

    private static readonly string[] OfVersion4 = [Algorithm, Credential, Date, Signature4];
    private static readonly string[] OfVersion2 = [SigV2.AccessKeyId, SigV2.Signature];

    /// <summary>Reads the fields that prove a form; null if it has none.</summary>
    /// <exception cref="S3Exception">InvalidArgument if one of them is missing; AccessDenied for a policy that nobody signed.</exception>
    public static FormSignature? Read(FormFields fields)
    {
        bool version4 = Array.Exists(OfVersion4, name => fields[name] is not null);
        if (!version4 && !Array.Exists(OfVersion2, name => fields[name] is not null))
            return fields[FormFields.Policy] is null ? null : throw new S3Exception(S3Error.AccessDenied);
        string policy = Require(fields, "Policy"), token = "x-amz-security-token";
        if (!version4)
            return new FormSignature(Require(fields, SigV2.AccessKeyId), policy, Require(fields, SigV2.Signature), null, fields[token]);
        if (Require(fields, Algorithm) != SigV4.Algorithm)
            throw S3Error.InvalidArgument.With("ArgumentName", Algorithm, $"{Algorithm} must be {SigV4.Algorithm}.");
        string date = Require(fields, Date);
        if (!CredentialScope.TryParse(Require(fields, Credential), out CredentialScope scope) || !date.StartsWith(scope.Date, StringComparison.Ordinal))
            throw S3Error.InvalidArgument.With("ArgumentName", Credential, $"{Credential} must be KEY/DATE/REGION/s3/aws4_request, with the date of {Date}.");
        return new FormSignature(scope.AccessKeyId, policy, Require(fields, Signature4), scope, fields[token]);
    }

    private static string Require(FormFields fields, string name) => fields[name] ?? throw Missing(name);

    /// <summary>The error for a field that must be there.</summary>
    public static S3Exception Missing(string name) => S3Error.InvalidArgument.With(
        "ArgumentName", name, $"Bucket POST must contain a field named '{name}'.  If it is specified, please check the order of the fields.");
}

using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>Names of keys of the keyring, as clients write them.</summary>
internal static class KeyName
{
    /// <summary>The header that names the key.</summary>
    public const string Header = "x-amz-server-side-encryption-aws-kms-key-id";

    /// <summary>The key that is meant if a client names none. It is made when it is first needed.</summary>
    public const string Default = "aws/s3";

    private const string ArnPrefix = "arn:aws:kms:";
    private const int CharactersMax = 128;

    /// <summary>Checks a key id and returns it.</summary>
    /// <exception cref="S3Exception">InvalidArgument: no key can have it.</exception>
    public static string Checked(string keyId) => IsValid(Of(keyId)) && keyId.All(one => one is > ' ' and < (char)127)
        ? keyId
        : throw S3Error.InvalidArgument.With("ArgumentName", Header, "The key id must be the name of a key, an alias or an ARN.");

    /// <summary>The name in a key id, which may be an ARN or an alias.</summary>
    public static string Of(string keyId)
    {
        string name = keyId.StartsWith(ArnPrefix, StringComparison.Ordinal) ? keyId[(keyId.LastIndexOf(':') + 1)..] : keyId;
        foreach (string prefix in (string[])["key/", "alias/"])
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal))
                return name[prefix.Length..];
        }

        return name;
    }

    /// <summary>True for what a key may be called.</summary>
    public static bool IsValid(string name)
        => name.Length is > 0 and <= CharactersMax && name.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '/' or '.') && Of(name) == name;
}

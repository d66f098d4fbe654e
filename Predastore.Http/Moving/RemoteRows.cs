using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Moves;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Http.Moving;

/// <summary>Checks what an administrator says of another store, and makes its row.</summary>
internal static class RemoteRows
{
    private const int WordCharsMax = 256, CaCharsMax = 16 << 10;

    /// <exception cref="AdminException">
    /// It is not valid. The message does not repeat the address, which may hold a password.
    /// </exception>
    public static RemoteRow Read(RemoteChange asked, MasterKeys masters)
    {
        Require(
            TargetNames.IsValid(asked.Name),
            $"The name of a remote has 1 to {TargetNames.CharsMax} letters, digits, hyphens and underscores.");
        Require(
            Urls.TryParse(asked.Address ?? "", out Uri? url) && url.Host.Length <= WordCharsMax
                && url is { Scheme: "https" or "http", UserInfo: "", PathAndQuery: "/", Fragment: "", Port: > 0 },
            "The address must have the form https://HOST[:PORT], without a user, a password or a bucket.");
        bool isPlain = url!.Scheme == "http";
        Require(
            !isPlain || asked.PlainHttp,
            "The address uses plain HTTP, so others on the way can read and change the objects. Use https, or add --plain-http.");
        Require(!isPlain || asked.Ca is null, "A CA is given, but the address does not begin with https.");
        Require(IsWord(asked.KeyId), $"The key id has 1 to {WordCharsMax} characters of ASCII, without spaces and commas.");
        string region = asked.Region ?? "us-east-1";
        Require(IsWord(region) && !region.Contains('/', StringComparison.Ordinal), "Write the region like eu-west-1.");
        byte[] secret = Encoding.UTF8.GetBytes(asked.Secret ?? "");
        Require(
            secret.Length is > 0 and <= KeyWrap.SecretBytesMax && !asked.Secret!.Any(char.IsControl),
            $"The secret must be one line of 1 to {KeyWrap.SecretBytesMax} bytes.");
        return new RemoteRow
        {
            Name = asked.Name,
            Address = url.GetLeftPart(UriPartial.Authority),
            Region = region,
            KeyId = asked.KeyId,
            Secret = ByteString.CopyFrom(masters.WrapSecret(secret)),
            Ca = asked.Ca is null ? "" : CertificatesOf(asked.Ca),
        };
    }

    private static bool IsWord(string? text)
        => text is { Length: > 0 and <= WordCharsMax } && text.All(letter => letter is > ' ' and <= '~' and not ',');

    // The file may hold a private key too, which is not stored.
    private static string CertificatesOf(string pem)
    {
        Require(pem.Length <= CaCharsMax, $"The CA has more than {CaCharsMax} characters. Give only that of the other store.");
        try
        {
            return PemText.Certificates(pem, "the CA").ExportCertificatePems();
        }
        catch (Exception error) when (error is CryptographicException or InvalidDataException)
        {
            throw new AdminException(AdminFault.Invalid, $"The CA must be certificates in PEM: {error.Message}");
        }
    }

    private static void Require([DoesNotReturnIf(false)] bool holds, string rule)
    {
        if (!holds)
            throw new AdminException(AdminFault.Invalid, rule);
    }
}

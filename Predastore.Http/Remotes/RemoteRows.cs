using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Remotes;

/// <summary>Validates the settings of a remote from an admin request, and builds its metadata row.</summary>
internal static class RemoteRows
{
    /// <summary>The limit for the allow rules of one remote, and for the bucket patterns of one replication key.</summary>
    public const int PatternsMax = 100;

    private const int NameCharsMax = 256, CaCharsMax = 16 << 10, TokenCharsMax = 16 << 10;

    /// <exception cref="AdminException">
    /// The request is invalid. The message never repeats the address, which may contain a password.
    /// </exception>
    public static RemoteRow Read(RemoteChange request, MasterKeys masters)
    {
        RequireName(request.Name);
        Uri? url = OriginOf(request.Address);
        Require(url is not null, "The address must have the form https://HOST[:PORT], without a user, a password or a bucket.");
        bool isPlain = url.Scheme == "http";
        Require(
            !isPlain || request.PlainHttp,
            "The address uses plain HTTP, so anyone on the network path can read and modify the objects. Use https, or add "
            + "--plain-http.");
        Require(!isPlain || request.Ca is null, "A CA is given, but the address does not begin with https.");
        string region = request.Region ?? "us-east-1";
        Require(IsToken(region) && !region.Contains('/', StringComparison.Ordinal), "The region must look like eu-west-1.");
        var row = new RemoteRow
        {
            Name = request.Name,
            Address = url.GetLeftPart(UriPartial.Authority),
            Region = region,
            Ca = request.Ca is null ? "" : CertificatesOf(request.Ca),
        };
        SetKey(row, request, masters);
        return row;
    }

    /// <summary>Replaces the access key, its secret and its session token.</summary>
    /// <exception cref="AdminException">They are invalid.</exception>
    public static void SetKey(RemoteRow row, RemoteChange request, MasterKeys masters)
    {
        Require(IsToken(request.KeyId),
            $"The access key ID must be 1 to {NameCharsMax} ASCII characters, without spaces or commas.");
        Require(
            request.SessionToken is not { } token
                || (token.Length is > 0 and <= TokenCharsMax && token.All(character => character is > ' ' and <= '~')),
            $"The session token must be one line of 1 to {TokenCharsMax} ASCII characters, without spaces.");
        (row.KeyId, row.Secret) = (request.KeyId, WrapLine(request.Secret, "The secret", masters));
        row.SessionToken.Clear();
        row.SessionToken.AddRange(Encoding.ASCII.GetBytes(request.SessionToken ?? "").Chunk(KeyWrap.SecretBytesMax)
            .Select(piece => masters.WrapSecret(piece)));
    }

    /// <summary>
    /// Sets addressing style, Requester Pays and proxy. Options that the request omits keep their existing values.
    /// </summary>
    /// <exception cref="AdminException">An option is invalid.</exception>
    public static void SetOptions(RemoteRow row, RemoteChange request, RemoteRow existing, MasterKeys masters)
    {
        row.VirtualHost = request.VirtualHost ?? existing.VirtualHost;
        row.RequesterPays = request.RequesterPays ?? existing.RequesterPays;
        row.Proxy = request.Proxy is null ? existing.Proxy : ProxyOf(request.Proxy, masters);
        Require(
            !row.Merges || row is { SessionToken.Count: 0, VirtualHost: false, RequesterPays: false },
            "A replication key from 's3d admin remote accept' does not support --session-token-file, --virtual-host or "
            + "--requester-pays. Omit them, or set the last two to false.");
        Require(
            !row.VirtualHost || new Uri(row.Address).HostNameType == UriHostNameType.Dns,
            "--virtual-host needs an address with a host name, not an IP address.");
    }

    /// <summary>Sets the replication options. Options that the request omits keep their existing values.</summary>
    /// <exception cref="AdminException">An option is invalid.</exception>
    public static void SetUse(RemoteRow row, RemoteChange request, RemoteRow existing)
    {
        Require(request.BytesPerSecond is not < 0, "Give the bandwidth limit in bytes per second, or 0 for no limit.");
        if (request.Allow is { } allow)
        {
            Require(
                allow.All(one => one is { Account.Length: > 0 and <= NameCharsMax }),
                "Each --allow needs an account ID, as in --allow 123456789012:photos-*.");
            RequirePatterns([.. allow.Select(one => one.Pattern)]);
        }

        RemoteAllowance[] allows = request.Allow is null
            ? [.. existing.Allows]
            : [.. request.Allow.Distinct().Select(one => new RemoteAllowance { Account = one.Account, Pattern = one.Pattern })];
        row.Allows.Clear();
        row.Allows.AddRange(allows);
        row.Deletes = request.Deletes ?? existing.Deletes;
        row.BytesPerSecond = (ulong?)request.BytesPerSecond ?? existing.BytesPerSecond;
    }

    public static void RequireName([NotNull] string? name) => Require(
        name is not null && TargetNames.IsValid(name),
        $"The name of a remote must be 1 to {TargetNames.CharsMax} letters, digits, hyphens and underscores.");

    public static void RequirePatterns(IReadOnlyList<string?> patterns)
    {
        Require(patterns.Count <= PatternsMax, $"Give at most {PatternsMax} bucket patterns. In a pattern, * matches any text.");
        Require(
            patterns.All(one => one is not null && BucketPattern.IsValid(one)),
            "A bucket pattern must be 1 to 63 lower-case letters, digits, dots, hyphens and asterisks, like photos-*.");
    }

    private static Uri? OriginOf(string? address) => Urls.TryParse(address ?? "", out Uri? url) && url.Host.Length <= NameCharsMax
        && url is { Scheme: "https" or "http", UserInfo: "", PathAndQuery: "/", Fragment: "", Port: > 0 } ? url : null;

    private static RemoteProxy? ProxyOf(ProxyChange request, MasterKeys masters)
    {
        if (request.Address is null or "none")
        {
            Require(
                request is { Address: not null, Credentials: null, Ca: null },
                "--proxy-credentials-file and --proxy-ca need the address of the proxy. Give it with --proxy.");
            return null;
        }

        Uri? url = OriginOf(request.Address);
        Require(
            url is not null,
            "--proxy must be http://HOST[:PORT], https://HOST[:PORT] or none. "
            + "Put a user and a password into --proxy-credentials-file.");
        Require(request.Ca is null || url.Scheme == "https", "--proxy-ca is given, but --proxy does not begin with https.");
        Require(request.Credentials?.IndexOf(':') is not <= 0, "The credentials of the proxy must have the form USER:PASSWORD.");
        return new RemoteProxy
        {
            Address = url.GetLeftPart(UriPartial.Authority),
            Credentials = request.Credentials is { } credentials
                ? WrapLine(credentials, "The credentials of the proxy", masters)
                : ByteString.Empty,
            Ca = request.Ca is null ? "" : CertificatesOf(request.Ca),
        };
    }

    private static ByteString WrapLine(string? secret, string what, MasterKeys masters)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(secret ?? "");
        Require(
            bytes.Length is > 0 and <= KeyWrap.SecretBytesMax && !secret!.Any(char.IsControl),
            $"{what} must be one line of 1 to {KeyWrap.SecretBytesMax} bytes.");
        return masters.WrapSecret(bytes);
    }

    private static bool IsToken(string? text)
        => text is { Length: > 0 and <= NameCharsMax } && text.All(character => character is > ' ' and <= '~' and not ',');

    // The PEM file may also contain a private key, which must not be stored.
    private static string CertificatesOf(string pem)
    {
        Require(pem.Length <= CaCharsMax, $"The CA is longer than {CaCharsMax} characters. Give only the CA of the remote.");
        try
        {
            return PemText.Certificates(pem, "the CA").ExportCertificatePems();
        }
        catch (Exception error) when (error is CryptographicException or InvalidDataException)
        {
            throw new AdminException(AdminFault.Invalid, $"The CA must be certificates in PEM format: {error.Message}");
        }
    }
}

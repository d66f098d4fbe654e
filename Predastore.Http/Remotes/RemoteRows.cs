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

namespace Predastore.Http.Remotes;

/// <summary>Checks what an administrator says of another store, and makes its row.</summary>
internal static class RemoteRows
{
    /// <summary>Of the allowances of one remote, and of the patterns of one link key.</summary>
    public const int PatternsMax = 100;

    private const int WordCharsMax = 256, CaCharsMax = 16 << 10, TokenCharsMax = 16 << 10;

    /// <exception cref="AdminException">
    /// It is not valid. The message does not repeat the address, which may hold a password.
    /// </exception>
    public static RemoteRow Read(RemoteChange asked, MasterKeys masters)
    {
        RequireName(asked.Name);
        Uri? url = OriginOf(asked.Address);
        Require(url is not null, "The address must have the form https://HOST[:PORT], without a user, a password or a bucket.");
        bool isPlain = url.Scheme == "http";
        Require(
            !isPlain || asked.PlainHttp,
            "The address uses plain HTTP, so others on the way can read and change the objects. Use https, or add --plain-http.");
        Require(!isPlain || asked.Ca is null, "A CA is given, but the address does not begin with https.");
        string region = asked.Region ?? "us-east-1";
        Require(IsWord(region) && !region.Contains('/', StringComparison.Ordinal), "Write the region like eu-west-1.");
        var row = new RemoteRow
        {
            Name = asked.Name,
            Address = url.GetLeftPart(UriPartial.Authority),
            Region = region,
            Ca = asked.Ca is null ? "" : CertificatesOf(asked.Ca),
        };
        SetKey(row, asked, masters);
        return row;
    }

    /// <summary>Replaces the key, its secret and its session token.</summary>
    /// <exception cref="AdminException">They are not valid.</exception>
    public static void SetKey(RemoteRow row, RemoteChange asked, MasterKeys masters)
    {
        Require(IsWord(asked.KeyId), $"The key id has 1 to {WordCharsMax} characters of ASCII, without spaces and commas.");
        Require(
            asked.SessionToken is not { } token
                || (token.Length is > 0 and <= TokenCharsMax && token.All(letter => letter is > ' ' and <= '~')),
            $"The session token must be one line of 1 to {TokenCharsMax} characters of ASCII, without spaces.");
        (row.KeyId, row.Secret) = (asked.KeyId, WrapLine(asked.Secret, "The secret", masters));
        row.SessionToken.Clear();
        row.SessionToken.AddRange(Encoding.ASCII.GetBytes(asked.SessionToken ?? "").Chunk(KeyWrap.SecretBytesMax)
            .Select(piece => ByteString.CopyFrom(masters.WrapSecret(piece))));
    }

    /// <summary>Sets what a request says of addressing, payment and the proxy, and takes the rest from the row before.</summary>
    /// <exception cref="AdminException">It is not valid.</exception>
    public static void SetOptions(RemoteRow row, RemoteChange asked, RemoteRow before, MasterKeys masters)
    {
        row.VirtualHost = asked.VirtualHost ?? before.VirtualHost;
        row.RequesterPays = asked.RequesterPays ?? before.RequesterPays;
        row.Proxy = asked.Proxy is null ? before.Proxy : ProxyOf(asked.Proxy, masters);
        Require(
            !row.Merges || row is { SessionToken.Count: 0, VirtualHost: false, RequesterPays: false },
            "A key from 's3d admin remote accept' takes no --session-token-file, --virtual-host or --requester-pays. "
            + "Leave them out, or set the last two to false.");
        Require(
            !row.VirtualHost || new Uri(row.Address).HostNameType == UriHostNameType.Dns,
            "--virtual-host needs an address with a host name, and not with an IP address.");
    }

    /// <summary>Sets what a request says of replication, and takes the rest from the row before.</summary>
    /// <exception cref="AdminException">It is not valid.</exception>
    public static void SetUse(RemoteRow row, RemoteChange asked, RemoteRow before)
    {
        Require(asked.BytesPerSecond is not < 0, "Give the bytes a second, or 0 for no limit.");
        if (asked.Allow is { } allow)
        {
            Require(
                allow.All(one => one is { Account.Length: > 0 and <= WordCharsMax }),
                "Each allowance needs the id of an account, as in --allow 123456789012:photos-*.");
            RequirePatterns([.. allow.Select(one => one.Pattern)]);
        }

        RemoteAllowance[] allows = asked.Allow is null
            ? [.. before.Allows]
            : [.. asked.Allow.Distinct().Select(one => new RemoteAllowance { Account = one.Account, Pattern = one.Pattern })];
        row.Allows.Clear();
        row.Allows.AddRange(allows);
        row.Deletes = asked.Deletes ?? before.Deletes;
        row.BytesPerSecond = (ulong?)asked.BytesPerSecond ?? before.BytesPerSecond;
    }

    public static void RequireName([NotNull] string? name) => Require(
        name is not null && TargetNames.IsValid(name),
        $"The name of a remote has 1 to {TargetNames.CharsMax} letters, digits, hyphens and underscores.");

    public static void RequirePatterns(IReadOnlyList<string?> patterns)
    {
        Require(patterns.Count <= PatternsMax, $"Give at most {PatternsMax} patterns of buckets. A * stands for any text.");
        Require(
            patterns.All(one => one is not null && BucketPattern.IsValid(one)),
            "A pattern of buckets has 1 to 63 small letters, digits, dots, hyphens and stars, like photos-*.");
    }

    public static void Require([DoesNotReturnIf(false)] bool holds, string rule)
    {
        if (!holds)
            throw new AdminException(AdminFault.Invalid, rule);
    }

    private static Uri? OriginOf(string? address) => Urls.TryParse(address ?? "", out Uri? url) && url.Host.Length <= WordCharsMax
        && url is { Scheme: "https" or "http", UserInfo: "", PathAndQuery: "/", Fragment: "", Port: > 0 } ? url : null;

    private static RemoteProxy? ProxyOf(ProxyChange asked, MasterKeys masters)
    {
        if (asked.Address is null or "none")
        {
            Require(
                asked is { Address: not null, Credentials: null, Ca: null },
                "--proxy-credentials-file and --proxy-ca need the address of the proxy. Give it with --proxy.");
            return null;
        }

        Uri? url = OriginOf(asked.Address);
        Require(
            url is not null,
            "--proxy must be http://HOST[:PORT], https://HOST[:PORT] or none. "
            + "Put a user and a password into --proxy-credentials-file.");
        Require(asked.Ca is null || url.Scheme == "https", "--proxy-ca is given, but --proxy does not begin with https.");
        Require(asked.Credentials?.IndexOf(':') is not <= 0, "The credentials of the proxy must have the form USER:PASSWORD.");
        return new RemoteProxy
        {
            Address = url.GetLeftPart(UriPartial.Authority),
            Credentials = asked.Credentials is { } line
                ? WrapLine(line, "The credentials of the proxy", masters)
                : ByteString.Empty,
            Ca = asked.Ca is null ? "" : CertificatesOf(asked.Ca),
        };
    }

    private static ByteString WrapLine(string? line, string what, MasterKeys masters)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(line ?? "");
        Require(
            bytes.Length is > 0 and <= KeyWrap.SecretBytesMax && !line!.Any(char.IsControl),
            $"{what} must be one line of 1 to {KeyWrap.SecretBytesMax} bytes.");
        return ByteString.CopyFrom(masters.WrapSecret(bytes));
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
}

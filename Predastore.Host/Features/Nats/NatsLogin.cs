using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using NATS.Client.Core;
using NATS.NKeys;
using Predastore.Host.Config;
using Predastore.Http.Outbound;
using Predastore.Shards;
using Predastore.Shards.Transport;
using static Predastore.Host.Config.NodeSetting;

namespace Predastore.Host.Features.Nats;

/// <summary>
/// Reads the files with which a node authenticates at the broker. They are read for each connection, so they can be replaced
/// while the node runs.
/// </summary>
internal static class NatsLogin
{
    /// <summary>Reads the credentials, the seed and the client certificate.</summary>
    /// <exception cref="StartupException">A file cannot be used.</exception>
    public static void Check(SettingValues settings)
    {
        try
        {
            _ = KeyOf(settings);
            _ = CertificateOf(settings);
        }
        catch (InvalidDataException error)
        {
            throw new StartupException(error.Message);
        }
    }

    /// <exception cref="InvalidDataException">A file cannot be used.</exception>
    public static NatsAuthOpts Auth(SettingValues settings)
    {
        string? secret = settings.Of(NatsSecretFile) is { } path ? Use("secret_file", () => TextFile.Read(path).Trim()) : null;
        return KeyOf(settings) ?? (settings.Of(NatsUser) is null
            ? new NatsAuthOpts { Token = secret }
            : new NatsAuthOpts { Username = settings.Of(NatsUser), Password = secret });
    }

    /// <exception cref="InvalidDataException">A file cannot be used.</exception>
    public static NatsTlsOpts Tls(SettingValues settings)
    {
        SslStreamCertificateContext? certificate = CertificateOf(settings);
        return !ServiceTables.NatsUsesTls(settings) ? NatsTlsOpts.Default : new NatsTlsOpts
        {
            Mode = TlsMode.Require,
            CaFile = settings.Of(NatsCa),
            ConfigureClientAuthentication = tls =>
            {
                tls.ClientCertificateContext = certificate;
                tls.CertificateChainPolicy = (settings.Of(NatsCa) is null ? DefaultTrust.Policy() : null)
                    ?? new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck };
                return ValueTask.CompletedTask;
            },
        };
    }

    /// <summary>The login in the text of a seed file or, with <paramref name="hasJwt"/>, of a .creds file.</summary>
    /// <exception cref="InvalidDataException">It says what is missing, and quotes nothing of the text.</exception>
    public static NatsAuthOpts Parse(string text, bool hasJwt)
    {
        string[] lines = text.Split('\n', StringSplitOptions.TrimEntries);
        string? jwt = Array.Find(lines, line => line.StartsWith("eyJ", StringComparison.Ordinal));
        if (hasJwt != jwt is not null)
        {
            throw new InvalidDataException(hasJwt
                ? "the file has no user JWT; put a bare seed in nkey_file"
                : "the file has a JWT; specify it as creds_file");
        }

        string seed = Array.Find(lines, line => line.StartsWith("SU", StringComparison.Ordinal))
            ?? throw new InvalidDataException("the file has no NKey seed of a user, which is a line that begins with SU");
        try
        {
            using var pair = KeyPair.FromSeed(seed);
            return new NatsAuthOpts { Seed = seed, Jwt = jwt, NKey = hasJwt ? null : pair.GetPublicKey() };
        }
        catch (Exception error) when (error is NKeysException or ArgumentException or FormatException or IndexOutOfRangeException)
        {
            throw new InvalidDataException("the NKey seed is damaged; copy the file again");
        }
    }

    private static NatsAuthOpts? KeyOf(SettingValues settings)
        => settings.Of(NatsCredsFile) is { } creds ? Use("creds_file", () => Parse(TextFile.Read(creds), hasJwt: true))
            : settings.Of(NatsNKeyFile) is { } seed ? Use("nkey_file", () => Parse(TextFile.Read(seed), hasJwt: false))
            : null;

    private static SslStreamCertificateContext? CertificateOf(SettingValues settings)
        => (settings.Of(NatsClientCert), settings.Of(NatsClientKey)) is not ({ } cert, { } key) ? null
        : Use("client_cert and client_key", () =>
        {
            string chain = PemText.Read(cert);
            return CertificateChains.ContextOf(
                PemText.WithKey(chain, PemText.Read(key), cert, key), PemText.Certificates(chain, cert));
        });

    private static T Use<T>(string name, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (
            error is IOException or UnauthorizedAccessException or InvalidDataException or TextFileException)
        {
            throw new InvalidDataException($"cannot use [nats] {name}: {error.Message}");
        }
    }
}

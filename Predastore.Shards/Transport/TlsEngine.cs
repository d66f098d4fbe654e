using System.Net.Security;

namespace Predastore.Shards.Transport;

/// <summary>What runs TLS for S3 clients and for shard transfers. Both are the same on the wire.</summary>
public enum TlsEngine
{
    /// <summary>.NET's own, which works on every system.</summary>
    SslStream,

    /// <summary>Direct calls of the system's OpenSSL 3, which take less CPU.</summary>
    OpenSsl,
}

/// <summary>Chooses the <see cref="TlsEngine"/>.</summary>
public static class TlsEngines
{
    /// <summary>The environment variable that selects the fallback.</summary>
    public const string Variable = "S3D_TLS_ENGINE";

    /// <summary>The engine of this process. A server refuses to start with an invalid <see cref="Variable"/>.</summary>
    public static TlsEngine Default { get; } = Parse(Environment.GetEnvironmentVariable(Variable)) ?? TlsEngine.SslStream;

    /// <summary>The engine for a value of <see cref="Variable"/>; null if the value is invalid.</summary>
    public static TlsEngine? Parse(string? value) => value switch
    {
        null or "" or "auto" => LibSsl.IsPresent ? TlsEngine.OpenSsl : TlsEngine.SslStream,
        "dotnet" => TlsEngine.SslStream,
        _ => null,
    };

    /// <summary>Loads a certificate into OpenSSL now. Otherwise one that it refuses would fail every handshake.</summary>
    /// <exception cref="IOException">OpenSSL refuses it, for example because its key is too short.</exception>
    public static void RequireUsable(SslStreamCertificateContext certificate)
    {
        if (Default == TlsEngine.OpenSsl)
            _ = OpenSslContext.Of(certificate);
    }
}

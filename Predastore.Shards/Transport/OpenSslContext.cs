using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Win32.SafeHandles;
using static Predastore.Shards.Transport.LibSsl;

namespace Predastore.Shards.Transport;

/// <summary>
/// An <c>SSL_CTX</c>: the cipher policy, and its own copy of a certificate with chain and key. It never changes once it is in
/// use. OpenSSL counts the references of sessions, so the garbage collector may release a replaced context at any time.
/// </summary>
internal sealed unsafe class OpenSslContext() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
{
    // AES-128 has ten rounds instead of fourteen, and is as strong as the key exchange.
    private const string Tls13Ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

    // The ciphers that SslStream allows, which are ECDHE with AES and SHA-2, and ChaCha20 for clients that offer no AES.
    private const string Tls12Ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES+SHA384:ECDHE+AES+SHA256";

    // openssl/ssl.h and openssl/evp.h
    private const ulong NoCompression = 1 << 17, ServerPreference = 1 << 22, NoRenegotiation = 1 << 30;
    private const int SetMode = 33, SetSessionCacheMode = 44, AddChainCertificate = 89;
    private const int NoAutoChain = 0x08, ReleaseBuffers = 0x10;
    private const int RsaKey = 6, EcKey = 408;

    private const long TicketKeyLifeMs = 24 * 60 * 60 * 1000;

    private static readonly ConditionalWeakTable<SslStreamCertificateContext, OpenSslContext> Contexts = [];
    private static volatile OpenSslContext? s_initial;

    private readonly long _createdMs = Environment.TickCount64;

    /// <summary>
    /// The context of a client that has not yet named a host. It holds the key of the session tickets, and is replaced daily,
    /// because that key decrypts recorded TLS 1.2 sessions.
    /// </summary>
    public static OpenSslContext Initial
        => s_initial is { } known && Environment.TickCount64 - known._createdMs < TicketKeyLifeMs ? known : s_initial = Create();

    public static OpenSslContext Of(SslStreamCertificateContext certificate) => Contexts.GetValue(certificate, Create);

    protected override bool ReleaseHandle()
    {
        SSL_CTX_free(handle);
        return true;
    }

    private static OpenSslContext Create()
    {
        ERR_clear_error();
        OpenSslContext context = SSL_CTX_new(TLS_method());
        Require(!context.IsInvalid);
        Require(SSL_CTX_set_ciphersuites(context, Tls13Ciphers) == 1 && SSL_CTX_set_cipher_list(context, Tls12Ciphers) == 1);

        // The system's policy overrides both lists. The call fails if there is no policy.
        _ = SSL_CTX_config(context, "system_default");
        ERR_clear_error();
        _ = SSL_CTX_set_options(context, NoCompression | ServerPreference | NoRenegotiation);

        // Idle sessions hold no buffers. SSL_free_buffers would save a malloc per record, but is unsafe before OpenSSL 3.0.14.
        SSL_CTX_ctrl(context, SetMode, NoAutoChain | ReleaseBuffers, 0);
        SSL_CTX_ctrl(context, SetSessionCacheMode, 0, 0);
        OpenSslCallbacks.Register(context);
        return context;
    }

    private static OpenSslContext Create(SslStreamCertificateContext certificate)
    {
        OpenSslContext context = Create();
        byte[] leaf = certificate.TargetCertificate.RawData;
        Require(SSL_CTX_use_certificate_ASN1(context, leaf.Length, leaf) == 1);
        context.UseKeyOf(certificate.TargetCertificate);
        foreach (X509Certificate2 intermediate in CertificateChains.SentByOpenSsl(certificate))
            context.AddToChain(intermediate.RawData);

        // A session resumes only under the certificate that it began with.
        Require(SSL_CTX_set_session_id_context(context, SHA256.HashData(leaf), SHA256.HashSizeInBytes) == 1);
        return context;
    }

    private void UseKeyOf(X509Certificate2 certificate)
    {
        using AsymmetricAlgorithm key = certificate.GetRSAPrivateKey() as AsymmetricAlgorithm
            ?? certificate.GetECDsaPrivateKey() ?? throw new IOException("the certificate has neither an RSA nor an ECDSA key");
        byte[] der = key.ExportPkcs8PrivateKey();
        int result = SSL_CTX_use_PrivateKey_ASN1(key is RSA ? RsaKey : EcKey, this, der, der.Length);
        CryptographicOperations.ZeroMemory(der);
        Require(result == 1);
    }

    private void AddToChain(byte[] der)
    {
        fixed (byte* start = der)
        {
            byte* next = start;
            nint copy = d2i_X509(0, &next, der.Length);
            bool added = copy != 0 && SSL_CTX_ctrl(this, AddChainCertificate, 1, copy) == 1;
            X509_free(copy);
            Require(added);
        }
    }
}

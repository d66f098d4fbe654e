using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Win32.SafeHandles;
using static Predastore.Shards.Transport.LibSsl;

namespace Predastore.Shards.Transport;

/// <summary>What a TLS handshake has agreed on. The host name is empty if the client sent none.</summary>
public sealed record TlsAgreement(SslProtocols Version, TlsCipherSuite Cipher, SslApplicationProtocol Protocol, string HostName);

/// <summary>
/// One TLS session in OpenSSL, without I/O. OpenSSL runs the whole protocol, and one call handles many records.
/// Every use of the native object, and its release, holds one lock and never waits for the network. So a read, a write and
/// <see cref="Dispose"/> may come from different threads at once. After a failure, every call throws <see cref="IOException"/>.
/// </summary>
public sealed unsafe class OpenSslSession : IDisposable
{
    // openssl/ssl.h
    private const int SetHostName = 55, SetMinVersion = 123, SetMaxVersion = 124, Tls12 = 0x303, Tls13 = 0x304;
    private const int VerifyPeer = 1, WantRead = 2, ZeroReturn = 6;
    private const ulong NoTicket = 1 << 14;

    // Replies to key updates wait for the next write. This is room for hundreds.
    private const int UnsentBytesMax = 16 << 10;

    private readonly Lock _lock = new();
    private readonly Handle _handle = new();
    private readonly nint _ssl;
    private readonly OpenSslCallbacks _callbacks;
    private readonly Validator? _validate;
    private string? _failure;

    private OpenSslSession(OpenSslContext context, OpenSslCallbacks callbacks, Validator? validate)
    {
        (_callbacks, _validate) = (callbacks, validate);
        Marshal.InitHandle(_handle, _ssl = SSL_new(context));
        Require(_ssl != 0);
        OpenSslCallbacks.AttachBio(_ssl);
    }

    /// <summary>Decides on the peer's certificate, which may be missing, and on the others that the peer sent.</summary>
    internal delegate bool Validator(X509Certificate2? certificate, X509Certificate2Collection presented);

    /// <summary>Null until the handshake is done, and the peer is accepted.</summary>
    internal TlsAgreement? Agreement { get; private set; }

    /// <summary>True if <see cref="Decrypt"/> has bytes or a failure to report without more input.</summary>
    internal bool HasPending { get; private set; }

    /// <summary>True once the peer has sent close_notify.</summary>
    internal bool HasEnded { get; private set; }

    private string FailureMessage => $"TLS failed: {_callbacks.Error?.Message ?? _failure}";

    /// <summary>A server for clients without certificates. The host name, which may be empty, selects its own.</summary>
    public static OpenSslSession ForClient(
        IReadOnlyList<SslApplicationProtocol> protocols, Func<string, SslStreamCertificateContext> certificateFor)
    {
        var session = new OpenSslSession(OpenSslContext.Initial, new(protocols, certificateFor), null);
        SSL_set_accept_state(session._ssl);
        return session;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
            _handle.Dispose();
    }

    /// <summary>One end of mutual TLS 1.3 without resumption: the client if it dialled a name, else the server.</summary>
    internal static OpenSslSession ForNode(
        SslStreamCertificateContext own, IReadOnlyList<SslApplicationProtocol> protocols, string? dialled, Validator validate)
    {
        var session = new OpenSslSession(OpenSslContext.Of(own), new(protocols), validate);
        nint ssl = session._ssl;
        SSL_set_verify(ssl, VerifyPeer, 0);
        _ = SSL_set_options(ssl, NoTicket);
        Require(SSL_set_num_tickets(ssl, 0) == 1);
        Require(SSL_ctrl(ssl, SetMinVersion, Tls13, null) == 1 && SSL_ctrl(ssl, SetMaxVersion, Tls13, null) == 1);
        if (dialled is null)
        {
            SSL_set_accept_state(ssl);
            return session;
        }

        byte[] names = [.. protocols.SelectMany(name => (byte[])[(byte)name.Protocol.Length, .. name.Protocol.Span])];
        Require(SSL_set_alpn_protos(ssl, names, names.Length) == 0 && SSL_ctrl(ssl, SetHostName, 0, dialled) == 1);
        SSL_set_connect_state(ssl);
        return session;
    }

    /// <summary>Continues the handshake, and returns the bytes that it took. Send the output even if this throws.</summary>
    internal int Handshake(ReadOnlySpan<byte> input, SocketGatherer output)
    {
        lock (_lock)
        {
            ThrowIfUnusable();
            fixed (byte* records = input)
            {
                using OpenSslCallbacks.Loan loan = _callbacks.Lend(records, input.Length, output);
                int result = SSL_do_handshake(_ssl);
                if (result != 1)
                    _failure = WantsInput(result) ? null : TakeError();
                else if (_validate is null || Validate(_validate))
                    Agreement = ReadAgreement();
                else
                    _failure = "the peer's certificate is refused";
                if (_failure is not null)
                    throw new AuthenticationException(FailureMessage, _callbacks.Error);
                return input.Length - _callbacks.InputLeft;
            }
        }
    }

    /// <summary>Decrypts until the target is full or the input is used up. OpenSSL keeps an incomplete record.</summary>
    internal (int Consumed, int Written) Decrypt(ReadOnlySpan<byte> input, Span<byte> target)
    {
        lock (_lock)
        {
            ThrowUnlessEstablished();
            fixed (byte* records = input, plain = target)
            {
                using OpenSslCallbacks.Loan loan = _callbacks.Lend(records, input.Length, null);
                int written = 0, result;
                do
                {
                    result = SSL_read(_ssl, plain + written, target.Length - written);
                    written += Math.Max(result, 0);
                }
                while (result > 0 && written < target.Length && _callbacks.InputLeft > 0);

                // The next call reports a failure, so that the caller gets the valid records before it.
                if (result <= 0 && !WantsInput(result))
                {
                    HasEnded = SSL_get_error(_ssl, result) == ZeroReturn;
                    _failure = HasEnded ? null : TakeError();
                }
                else if (_callbacks.UnsentBytes > 0 && (_callbacks.UnsentBytes > UnsentBytesMax || SSL_version(_ssl) < Tls13))
                {
                    _failure = "the peer asks for renegotiation, or for too many key updates";
                }

                HasPending = _failure is not null || (written == target.Length && SSL_pending(_ssl) > 0);
                return (input.Length - _callbacks.InputLeft, written);
            }
        }
    }

    /// <summary>Appends the records for at least one byte to the output.</summary>
    public void Encrypt(ReadOnlySpan<byte> bytes, SocketGatherer output)
    {
        lock (_lock)
        {
            ThrowUnlessEstablished();
            using OpenSslCallbacks.Loan loan = _callbacks.Lend(null, 0, output);
            if (SSL_write(_ssl, bytes, bytes.Length) != bytes.Length)
                _failure = TakeError();
            ThrowIfUnusable();
        }
    }

    /// <summary>Appends close_notify to the output. Nothing can be encrypted afterwards.</summary>
    public void Shutdown(SocketGatherer output)
    {
        lock (_lock)
        {
            ThrowUnlessEstablished();
            using OpenSslCallbacks.Loan loan = _callbacks.Lend(null, 0, output);
            if (SSL_shutdown(_ssl) < 0)
                _failure = TakeError();
            ThrowIfUnusable();
        }
    }

    /// <summary>Throws if the input has ended within a record. Many peers close between records without close_notify.</summary>
    internal void EndInput()
    {
        lock (_lock)
        {
            ThrowUnlessEstablished();

            // "RB" means that the header of a record was read, and its body is next.
            if (SSL_has_pending(_ssl) == 1 || Marshal.PtrToStringUTF8(SSL_rstate_string(_ssl)) == "RB")
                _failure = "the connection ended within a record";
            ThrowIfUnusable();
        }
    }

    private bool WantsInput(int result) => _callbacks.Error is null && SSL_get_error(_ssl, result) == WantRead;

    private void ThrowIfUnusable()
    {
        ObjectDisposedException.ThrowIf(_handle.IsClosed, this);
        if (_failure is not null)
            throw new IOException(FailureMessage, _callbacks.Error);
    }

    // SSL_read and SSL_write would finish a handshake by themselves, without the validation.
    private void ThrowUnlessEstablished()
    {
        ThrowIfUnusable();
        if (Agreement is null)
            throw new InvalidOperationException("the TLS handshake is not done");
    }

    private bool Validate(Validator validate)
    {
        nint leaf = SSL_get0_peer_certificate(_ssl), chain = SSL_get_peer_cert_chain(_ssl);
        using X509Certificate2? certificate = leaf == 0 ? null : new X509Certificate2(leaf);
        X509Certificate2Collection presented = [];
        try
        {
            for (int i = 0; i < OPENSSL_sk_num(chain); i++)
                presented.Add(new X509Certificate2(OPENSSL_sk_value(chain, i)));
            return validate(certificate, presented);
        }
        finally
        {
            foreach (X509Certificate2 other in presented)
                other.Dispose();
        }
    }

    private TlsAgreement ReadAgreement()
    {
        SSL_get0_alpn_selected(_ssl, out byte* name, out int length);
#pragma warning disable CA5397, CA5398, SYSLIB0039 // This only reports the version that the system's policy has allowed.
        SslProtocols version = SSL_version(_ssl) switch
        {
            >= Tls13 => SslProtocols.Tls13,
            Tls12 => SslProtocols.Tls12,
            Tls12 - 1 => SslProtocols.Tls11,
            _ => SslProtocols.Tls,
        };
#pragma warning restore CA5397, CA5398, SYSLIB0039
        var cipher = (TlsCipherSuite)SSL_CIPHER_get_protocol_id(SSL_get_current_cipher(_ssl));
        SslApplicationProtocol protocol = length == 0 ? default : new(new ReadOnlySpan<byte>(name, length).ToArray());
        return new TlsAgreement(version, cipher, protocol, _callbacks.HostName);
    }

    private sealed class Handle() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        protected override bool ReleaseHandle()
        {
            SSL_free(handle);
            return true;
        }
    }
}

using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using System.Runtime.InteropServices;
using System.Text;
using static Predastore.Shards.Transport.LibSsl;

namespace Predastore.Shards.Transport;

/// <summary>
/// Serves OpenSSL's callbacks for one session: its BIO, and the choice of certificate and protocol. OpenSSL calls back only on
/// the thread that called it, so native code holds no reference to a managed object. No exception may leave a callback.
/// </summary>
internal sealed unsafe class OpenSslCallbacks(
    IReadOnlyList<SslApplicationProtocol> protocols, Func<string, SslStreamCertificateContext>? certificateFor = null)
{
    // openssl/bio.h and openssl/tls1.h
    private const int SourceOrSink = 0x400, RetryRead = 0x09, Flush = 11;
    private const int ServerNameExtension = 0, ExtensionAccepted = 0, ExtensionRefused = 2, InternalErrorAlert = 80;

    private static readonly nint BioMethod = CreateBioMethod();

    [ThreadStatic]
    private static OpenSslCallbacks? s_current;

    private byte* _input;
    private SocketGatherer? _output;
    private ArrayBufferWriter<byte>? _unsent;

    /// <summary>The bytes of this call's input that OpenSSL has not taken.</summary>
    public int InputLeft { get; private set; }

    /// <summary>The size of the records that OpenSSL wrote during calls without an output.</summary>
    public int UnsentBytes => _unsent?.WrittenCount ?? 0;

    public string HostName { get; private set; } = "";

    /// <summary>Why a callback failed.</summary>
    public Exception? Error { get; private set; }

    public static void Register(OpenSslContext context)
    {
        SSL_CTX_set_client_hello_cb(context, &OnClientHello, 0);
        SSL_CTX_set_alpn_select_cb(context, &OnProtocols, 0);
        SSL_CTX_set_cert_verify_callback(context, &OnCertificate, 0);
    }

    public static void AttachBio(nint ssl)
    {
        nint bio = BIO_new(BioMethod);
        Require(bio != 0);
        BIO_set_init(bio, 1);
        SSL_set_bio(ssl, bio, bio);
    }

    /// <summary>Lends pinned input and an output to OpenSSL, until the result is disposed.</summary>
    public Loan Lend(byte* input, int length, SocketGatherer? output)
    {
        // Records are numbered, so the older ones go first.
        if (output is not null && _unsent is not null)
        {
            output.Append(_unsent.WrittenSpan);
            _unsent = null;
        }

        // With an error that other code left on this thread, SSL_get_error would report a wait for input as a failure.
        if (ERR_peek_error() != 0)
            ERR_clear_error();
        _input = input;
        (InputLeft, _output, s_current) = (length, output, this);
        return new Loan(this);
    }

    private static nint CreateBioMethod()
    {
        nint method = BIO_meth_new(BIO_get_new_index() | SourceOrSink, "predastore");
        Require(method != 0 && BIO_meth_set_read(method, &OnRead) == 1 && BIO_meth_set_write(method, &OnWrite) == 1
            && BIO_meth_set_ctrl(method, &OnControl) == 1);
        return method;
    }

    [UnmanagedCallersOnly]
    private static int OnRead(nint bio, byte* target, int length)
    {
        if (s_current is not { InputLeft: > 0 } self)
        {
            BIO_set_flags(bio, RetryRead);
            return -1;
        }

        int count = Math.Min(length, self.InputLeft);
        Buffer.MemoryCopy(self._input, target, length, count);
        self._input += count;
        self.InputLeft -= count;
        return count;
    }

    [UnmanagedCallersOnly]
    private static int OnWrite(nint bio, byte* bytes, int length)
    {
        if (s_current is not { } self)
            return -1;
        try
        {
            var record = new ReadOnlySpan<byte>(bytes, length);
            if (self._output is { } output)
                output.Append(record);
            else
                (self._unsent ??= new()).Write(record);
            return length;
        }
        catch (Exception error)
        {
            self.Error = error;
            return -1;
        }
    }

    [UnmanagedCallersOnly]
    private static nint OnControl(nint bio, int command, nint number, nint pointer) => command == Flush ? 1 : 0;

    // OpenSSL only proves that the peer has the key. OpenSslSession has the chain validated before the handshake counts as done.
    [UnmanagedCallersOnly]
    private static int OnCertificate(nint store, nint state) => 1;

    [UnmanagedCallersOnly]
    private static int OnClientHello(nint ssl, int* alert, nint state)
    {
        try
        {
            s_current!.ChooseCertificate(ssl);
            return 1;
        }
        catch (Exception error)
        {
            s_current?.Error = error;
            *alert = InternalErrorAlert;
            return 0;
        }
    }

    [UnmanagedCallersOnly]
    private static int OnProtocols(nint ssl, byte** chosen, byte* chosenLength, byte* offered, int length, nint state)
    {
        if (s_current?.FindProtocol(new ReadOnlySpan<byte>(offered, length)) is not { } at)
            return ExtensionRefused;
        *chosenLength = offered[at];
        *chosen = offered + at + 1;
        return ExtensionAccepted;
    }

    // RFC 7301: each name follows its length of one byte. The order of the server decides.
    private int? FindProtocol(ReadOnlySpan<byte> offered)
    {
        for (int i = 0; i < protocols.Count; i++)
        {
            ReadOnlySpan<byte> name = protocols[i].Protocol.Span;
            for (int at = 0; at < offered.Length; at += 1 + offered[at])
            {
                if (offered[at] == name.Length && offered[(at + 1)..].StartsWith(name))
                    return at;
            }
        }

        return null;
    }

    // This runs before OpenSSL looks at a session ticket, which is too early for SSL_get_servername.
    private void ChooseCertificate(nint ssl)
    {
        if (certificateFor is null)
            return;

        // RFC 6066: list length 2, name type 1, name length 2, name. OpenSSL refuses a malformed extension afterwards.
        if (SSL_client_hello_get0_ext(ssl, ServerNameExtension, out byte* bytes, out nint length) == 1
            && new ReadOnlySpan<byte>(bytes, (int)length) is [_, _, 0, _, _, .. var name] extension
            && BinaryPrimitives.ReadUInt16BigEndian(extension[3..]) == name.Length)
            HostName = Encoding.UTF8.GetString(name);
        Require(SSL_set_SSL_CTX(ssl, OpenSslContext.Of(certificateFor(HostName))) != 0);
        ERR_clear_error();
    }

    internal readonly ref struct Loan(OpenSslCallbacks callbacks)
    {
        public void Dispose() => (callbacks.InputLeft, callbacks._output, s_current) = (0, null, null);
    }
}

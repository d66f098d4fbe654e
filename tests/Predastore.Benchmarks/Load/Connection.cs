using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Predastore.Benchmarks.Load;

/// <summary>
/// One client on one connection of HTTP/1.1. It shares the cores with the servers, and HttpClient would take more of them than the reference server
/// does, which would flatter every ratio. One thread.
/// </summary>
internal sealed class Connection : IDisposable
{
    private const int TimeoutMs = 60_000;
    private const int JoinedBytesMax = 8 << 10;

    private readonly Stream _stream;
    private readonly byte[] _buffer = new byte[64 << 10];
    private int _at;
    private int _end;

    public Connection(Uri endpoint, string? caFile)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = TimeoutMs, SendTimeout = TimeoutMs };
        socket.Connect(endpoint.Host, endpoint.Port);
        _stream = new NetworkStream(socket, ownsSocket: true);
        if (endpoint.Scheme != Uri.UriSchemeHttps)
            return;
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck };
        if (caFile is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.ImportFromPemFile(caFile);
        }

        var tls = new SslStream(_stream);
        _stream = tls;
        tls.AuthenticateAsClient(new SslClientAuthenticationOptions { TargetHost = endpoint.Host, CertificateChainPolicy = policy });
    }

    public void Dispose() => _stream.Dispose();

    /// <summary>Sends a request and reads the whole answer, into <paramref name="text"/> if that is given.</summary>
    /// <exception cref="IOException">The answer is no success, or has the wrong length.</exception>
    public void Send(Request request, StringBuilder? text = null, StringBuilder? headers = null)
    {
        if (request.Body.Length <= JoinedBytesMax)
        {
            request.Head.CopyTo(_buffer, 0);
            request.Body.CopyTo(_buffer.AsMemory(request.Head.Length));
            _stream.Write(_buffer, 0, request.Head.Length + request.Body.Length);
        }
        else
        {
            _stream.Write(request.Head);
            _stream.Write(request.Body.Span);
        }

        int status = int.Parse(Line().Slice("HTTP/1.1 ".Length, 3), CultureInfo.InvariantCulture);
        if (status >= 300)
            text ??= new StringBuilder();
        long length = ReadRest(hasBody: !request.Head.AsSpan().StartsWith("HEAD"u8), text, headers);
        if (status >= 300 || length != (request.AnswerBytes ?? length))
            throw new IOException($"{Encoding.ASCII.GetString(request.Head).Split('\r')[0]} got {status} with {length} bytes: {text}");
    }

    private long ReadRest(bool hasBody, StringBuilder? text, StringBuilder? headers)
    {
        long length = 0;
        bool chunked = false;
        for (ReadOnlySpan<byte> line; !(line = Line()).IsEmpty;)
        {
            headers?.AppendLine(Encoding.Latin1.GetString(line));
            int colon = line.IndexOf((byte)':');
            if (Ascii.EqualsIgnoreCase(line[..colon], "content-length"u8))
                length = long.Parse(line[(colon + 1)..], CultureInfo.InvariantCulture);
            chunked |= Ascii.EqualsIgnoreCase(line[..colon], "transfer-encoding"u8);
        }

        if (!hasBody)
            return length;
        Take(length, text);
        while (chunked)
        {
            long chunk = long.Parse(Line(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            Take(chunk, text);
            Line();
            (length, chunked) = (length + chunk, chunk > 0);
        }

        return length;
    }

    private void Take(long bytes, StringBuilder? text)
    {
        while (bytes > 0)
        {
            if (_at == _end)
                Fill();
            int taken = (int)Math.Min(bytes, _end - _at);
            text?.Append(Encoding.Latin1.GetString(_buffer, _at, taken));
            (_at, bytes) = (_at + taken, bytes - taken);
        }
    }

    private ReadOnlySpan<byte> Line()
    {
        int length;
        while ((length = _buffer.AsSpan(_at.._end).IndexOf("\r\n"u8)) < 0)
            Fill();
        _at += length + 2;
        return _buffer.AsSpan(_at - length - 2, length);
    }

    private void Fill()
    {
        _buffer.AsSpan(_at.._end).CopyTo(_buffer);
        (_at, _end) = (0, _end - _at);
        _end += _stream.ReadAtLeast(_buffer.AsSpan(_end), 1);
    }
}

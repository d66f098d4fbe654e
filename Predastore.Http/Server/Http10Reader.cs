using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>
/// nginx forwards a PUT or POST without a body as HTTP/1.0 without a length, which Kestrel refuses. This reader adds a length
/// of zero to such a request if it is the first of its connection, and then ends the input. So no later byte can be taken for
/// a body or for another request. All other connections are passed through after their first line or headers.
/// </summary>
internal sealed class Http10Reader(IDuplexPipe transport) : PipeReader, IDuplexPipe
{
    private const int HeadBytesMax = S3Limits.RequestLineBytesMax + S3Limits.HeaderBytesReadMax;

    private PipeReader _source = transport.Input;
    private HeadKind _kind = HeadKind.Incomplete;
    private SequencePosition _examined;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    /// <summary>The last step of a connection, after TLS.</summary>
    public static ConnectionDelegate Before(ConnectionDelegate next) => connection =>
    {
        var reader = new Http10Reader(connection.Transport);
        connection.Transport = reader;
        connection.Features.Set(reader);
        return next(connection);
    };

    /// <summary>Otherwise an upload without a length would replace its object with an empty one, and not get 411.</summary>
    public static void RemoveAddedLength(HttpContext http)
    {
        if (HttpProtocol.IsHttp10(http.Request.Protocol) && http.Features.Get<Http10Reader>() is { _kind: HeadKind.WithoutBody })
            http.Request.ContentLength = null;
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        => _kind == HeadKind.Incomplete ? ReadHeadAsync(cancellationToken) : _source.ReadAsync(cancellationToken);

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return _kind != HeadKind.Incomplete && _source.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _source.AdvanceTo(consumed, _kind == HeadKind.Incomplete ? _examined : examined);

        // A position keeps its buffer alive.
        _examined = default;
    }

    public override void CancelPendingRead() => _source.CancelPendingRead();

    public override void Complete(Exception? exception = null) => transport.Input.Complete(exception);

    private async ValueTask<ReadResult> ReadHeadAsync(CancellationToken cancel)
    {
        ReadResult read = await _source.ReadAsync(cancel);
        ReadOnlySequence<byte> bytes = read.Buffer;
        _kind = bytes.Length > HeadBytesMax ? HeadKind.Other : Http10Head.Classify(bytes.FirstSpan);
        if (_kind != HeadKind.Other && !bytes.IsSingleSegment)
            _kind = Http10Head.Classify(bytes.ToArray());
        switch (_kind)
        {
            case HeadKind.WithoutBody:
                byte[] head = [.. bytes.Slice(0, bytes.Length - "\r\n".Length).ToArray(), .. "Content-Length: 0\r\n\r\n"u8];
                _source.AdvanceTo(bytes.End);
                _source = Create(new ReadOnlySequence<byte>(head));
                return await _source.ReadAsync(cancel);
            case HeadKind.Incomplete when !read.IsCompleted:
                // One byte starts Kestrel's timeout for headers, and is too little for it to consume.
                _examined = bytes.End;
                return new ReadResult(bytes.Slice(0, Math.Min(1, bytes.Length)), read.IsCanceled, isCompleted: false);
            default:
                _kind = HeadKind.Other;
                return read;
        }
    }
}

using System.IO.Pipelines;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Predastore.Http.Server;

/// <summary>
/// Sends close_notify when the server ends a TLS connection after a complete response, and never after an aborted one. For a
/// response without a length, the alert is the client's only proof that nothing was cut off.
/// </summary>
internal static class TlsClosing
{
    // A client that has stopped reading must not hold its connection.
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The step of a connection after TLS, for both engines.</summary>
    public static ConnectionDelegate Before(ConnectionDelegate next) => async connection =>
    {
        PipeWriter output = connection.Transport.Output;
        await next(connection);
        if (connection.ConnectionClosed.IsCancellationRequested)
            return;
        using var limit = new CancellationTokenSource(SendTimeout);
        await using CancellationTokenRegistration stalled = limit.Token.Register(connection.Abort);
        try
        {
            await output.CompleteAsync();
            if (output is OpenSslWriter writer)
            {
                await writer.ShutdownAsync();
                return;
            }

            SslStream tls = connection.Features.Get<ISslStreamFeature>()!.SslStream;
            await tls.ShutdownAsync();
            await tls.FlushAsync();
        }
        catch (Exception)
        {
            // The TLS session has failed, so there is nothing to confirm. SslStream reports that with an internal type.
        }
    };
}

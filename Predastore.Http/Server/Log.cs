using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Server;

/// <summary>What the S3 door says. Never a header, a query or a body: they hold signatures and data.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "Request {Id}: the cluster was unavailable ({Failure}): {Why}")]
    public static partial void StoreFailed(ILogger log, string id, StoreFailure failure, string why);

    [LoggerMessage(2, LogLevel.Error, "Request {Id} failed")]
    public static partial void Failed(ILogger log, string id, Exception error);

    [LoggerMessage(3, LogLevel.Information, "Request {Id} was aborted before the whole response was sent: {Why}")]
    public static partial void Ended(ILogger log, string id, string why);

    [LoggerMessage(4, LogLevel.Information, "Request {Id}: the client closed the connection before it received the response")]
    public static partial void Gone(ILogger log, string id);
}

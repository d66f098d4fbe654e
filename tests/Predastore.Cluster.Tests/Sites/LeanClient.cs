using System.Net;
using System.Text;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Remotes;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>
/// Sends each request once, to the nodes in turn. It shares the processor with the nodes, and costs much less of it than an SDK.
/// </summary>
internal sealed class LeanClient(
    ServerHosts cluster, string keyId = ClusterFolder.AccessKeyId, string secret = ClusterFolder.SecretAccessKey) : IDisposable
{
    private readonly HttpClient _http = new(new TrustedHttp(cluster.Files.CaFile).CreateHandler())
    {
        Timeout = TimeSpan.FromSeconds(20),
    };

    private readonly RemoteSigner[] _nodes =
    [
        .. from node in cluster.Nodes
           let address = cluster.Endpoint(node).GetLeftPart(UriPartial.Authority)
           let row = new RemoteRow { Address = address, Region = ClusterFolder.Region, KeyId = keyId }
           select new RemoteSigner(row, secret, TimeProvider.System),
    ];

    private uint _turn;

    /// <summary>The body begins with the text, so each write has its own ETag.</summary>
    public Task<Reply> PutAsync(string bucket, string key, string text, int bytes = 4096)
    {
        byte[] body = new byte[bytes];
        Encoding.UTF8.GetBytes(text, body);
        return SendAsync(HttpMethod.Put, bucket, key, body: body);
    }

    /// <param name="method">The method.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="key">It must need no encoding.</param>
    /// <param name="query">Sorted and encoded.</param>
    /// <param name="body">The body.</param>
    public async Task<Reply> SendAsync(HttpMethod method, string bucket, string key, string query = "", byte[]? body = null)
    {
        using HttpRequestMessage request = Sign(method, $"/{bucket}/{key}", query, body);
        try
        {
            using HttpResponseMessage answer = await _http.SendAsync(request);
            string? version = answer.Headers.TryGetValues("x-amz-version-id", out var ids) ? ids.Single() : null;
            return new Reply(answer.StatusCode, version, answer.Headers.ETag?.Tag);
        }
        catch (Exception error) when (NoAnswer.IsBroken(error))
        {
            return new Reply(0, null, null);
        }
    }

    /// <summary>The first page of the keys after one that needs no encoding.</summary>
    public async Task<string[]> KeysAfterAsync(string bucket, string key)
    {
        using HttpRequestMessage request = Sign(HttpMethod.Get, $"/{bucket}", $"list-type=2&start-after={key}", body: null);
        using HttpResponseMessage response = await _http.SendAsync(request);
        var page = XElement.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
        return [.. page.Descendants(page.Name.Namespace + "Key").Select(element => element.Value)];
    }

    public void Dispose() => _http.Dispose();

    private HttpRequestMessage Sign(HttpMethod method, string path, string query, byte[]? body)
        => _nodes[Interlocked.Increment(ref _turn) % _nodes.Length].Sign(
            method, path, query, [], "UNSIGNED-PAYLOAD", body is null ? null : new ByteArrayContent(body));
}

/// <param name="Status">0 if there was no response.</param>
/// <param name="VersionId">Of the object.</param>
/// <param name="ETag">Of the object.</param>
internal sealed record Reply(HttpStatusCode Status, string? VersionId, string? ETag)
{
    public bool IsOk => Status is HttpStatusCode.OK or HttpStatusCode.NoContent;
}

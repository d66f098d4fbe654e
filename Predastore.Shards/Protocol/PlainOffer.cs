namespace Predastore.Shards.Protocol;

/// <summary>
/// Says where a range of a shard can be fetched without a second encryption. The request for it is the body of a GetShard, and
/// both travel as a message over TLS or QUIC. The asker then sends the token on a plain connection, and gets exactly the bytes of
/// the range. The connection may then carry the next token.
/// <code>
/// token 16, port 2      big-endian
/// </code>
/// </summary>
/// <param name="Token">Random; works once.</param>
/// <param name="Port">The TCP port of the plain connection.</param>
internal readonly record struct PlainOffer(UInt128 Token, ushort Port)
{
    public const int TokenBytes = 16;

    /// <exception cref="FrameException">The bytes are too few.</exception>
    public static PlainOffer Decode(ReadOnlyMemory<byte> bytes)
    {
        var body = new BodyReader(new FrameBody(bytes, MayGrow: true));
        return new PlainOffer(body.U128(), body.U16());
    }

    public byte[] Encode()
    {
        var body = new BodyWriter(TokenBytes + sizeof(ushort));
        body.U128(Token);
        body.U16(Port);
        return body.End();
    }
}

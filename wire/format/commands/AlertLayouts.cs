using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layouts of the alert commands. ChangeAlerts: <c>firing alerts | resolved keys | notifications</c>.
/// SilenceAlert: <c>key | is silenced</c>. AckNotifications: <c>notification numbers</c>. A notification is <c>channel
/// | body</c>, a key is <c>namespace | name | object</c>, and an alert is <c>key | since varint | count varint | until
/// varint | cause</c>. Alerts have no silenced flag here, because a new alert is never silenced.
/// </summary>
internal static class AlertLayouts
{
    public static void Write(IBufferWriter<byte> output, ChangeAlerts command)
    {
        output.WriteVarint32(command.Firing.Length);
        foreach (var alert in command.Firing)
        {
            Write(output, alert.Key);
            output.WriteVarint64(alert.SinceMs);
            output.WriteVarint64(alert.Count);
            output.WriteVarint64(alert.UntilMs);
            output.WriteString(alert.Cause);
        }

        output.WriteVarint32(command.Resolved.Length);
        foreach (var key in command.Resolved)
        {
            Write(output, key);
        }

        output.WriteVarint32(command.Notifications.Length);
        foreach (var notice in command.Notifications)
        {
            output.WriteString(notice.Target);
            output.WriteBytes(notice.Body.Span);
        }
    }

    public static void Write(IBufferWriter<byte> output, AckNotifications command)
    {
        output.WriteVarint32(command.Numbers.Length);
        foreach (var number in command.Numbers)
        {
            output.WriteVarint64(number);
        }
    }

    public static void Write(IBufferWriter<byte> output, SilenceAlert command)
    {
        Write(output, command.Key);
        output.WriteBool(command.IsSilenced);
    }

    public static ChangeAlerts ReadChange(ref ByteReader input)
    {
        var found = new Alert[input.ReadCount(7, "found")];
        for (var i = 0; i < found.Length; i++)
        {
            found[i] = new Alert(ReadKey(ref input), input.ReadVarint64("since"), input.ReadVarint64("count"))
            {
                UntilMs = input.ReadVarint64("until"),
                Cause = input.ReadString("cause"),
            };
        }

        var over = new AlertKey[input.ReadCount(3, "over")];
        for (var i = 0; i < over.Length; i++)
        {
            over[i] = ReadKey(ref input);
        }

        var notices = new NewNotification[input.ReadCount(2, "notices")];
        for (var i = 0; i < notices.Length; i++)
        {
            notices[i] = new NewNotification(input.ReadString("channel"), input.ReadBytes("body"));
        }

        return new ChangeAlerts(found, over) { Notifications = notices };
    }

    public static AckNotifications ReadTake(ref ByteReader input)
    {
        var numbers = new long[input.ReadCount(1, "numbers")];
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = input.ReadVarint64("number");
        }

        return new AckNotifications(numbers);
    }

    public static SilenceAlert ReadSilence(ref ByteReader input) =>
        new(ReadKey(ref input), input.ReadBool("is silenced"));

    private static void Write(IBufferWriter<byte> output, AlertKey key)
    {
        output.WriteString(key.Namespace);
        output.WriteString(key.Name);
        output.WriteString(key.Object);
    }

    private static AlertKey ReadKey(ref ByteReader input) =>
        new(input.ReadString("namespace"), input.ReadString("name"), input.ReadString("object"));
}

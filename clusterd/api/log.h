/* log.h - writes to clusterd's log. Never pass a caller's text, which may hold a token. */
#ifndef CLUSTERD_API_LOG_H
#define CLUSTERD_API_LOG_H

[[gnu::format(printf, 1, 2)]] void api_log(const char *format, ...);

#endif
